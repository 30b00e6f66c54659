queue:
  id: ${NODE:node01}
  # The same on every instance, such as node01=app1:3001,node02=app2:3001,node03=app3:3001
  members: ${MEMBERS:node01=localhost:3001}
  directory: data/${queue.id}
  # Required if other machines can reach the address above. Names a bundle under spring.ssl.bundle.
  #ssl-bundle: queue

# Graceful shutdown waits up to 10 s for requests, then up to 10 s for handlers (see QueueConfiguration).
# The total stays below Kubernetes' 30 s grace period.
spring.lifecycle.timeout-per-shutdown-phase: 10s

management:
  endpoints.web.exposure.include: health,prometheus
  endpoint.health:
    probes.enabled: true
    group.readiness.include: readinessState,queue
