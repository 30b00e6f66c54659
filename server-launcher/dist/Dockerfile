# A RaftQueue node as a container. From server-launcher, after `mvn package`; in the unpacked archive, add
# --build-arg JAR=queue.jar to the first command:
#
#   docker build -f dist/Dockerfile -t raftqueue -t raftqueue:0.9.0 .
#   docker network create queues
#   docker run --rm -v config:/config raftqueue certs -cluster=shop node01=node01 node02=node02 node03=node03
#   docker run --rm -v config:/config raftqueue token ops admin        # prints an operator token, once
#   docker run -d --restart unless-stopped --name node01 --network queues -v node01:/data -v config:/config:ro -p 3000:3000 \
#     -e RAFTQUEUE_TLS=certs -e RAFTQUEUE_ACCESS=access.txt \
#     -e RAFTQUEUE_ID=node01 -e RAFTQUEUE_LEADER=true -e RAFTQUEUE_RADDR=node01:3001 raftqueue
#   docker run -d --restart unless-stopped --name node02 --network queues -v node02:/data -v config:/config:ro \
#     -e RAFTQUEUE_TLS=certs -e RAFTQUEUE_ACCESS=access.txt \
#     -e RAFTQUEUE_ID=node02 -e RAFTQUEUE_PADDR=node01:3000 -e RAFTQUEUE_RADDR=node02:3001 raftqueue
#   docker cp node01:/config/certs/ca.pem . && curl --cacert ca.pem https://localhost:3000/readyz
#
# "docker start node01" restarts a stopped node. To upgrade, run "docker stop node01 && docker rm node01" and repeat its
# docker run command: the data is in the volume.
# On several machines, give each node its own file from certs/, and all of them the same access.txt.
FROM eclipse-temurin:25-jre

RUN useradd --system --uid 10001 raftqueue && install -d -o raftqueue -m 0700 /data /config
ARG JAR=target/queue.jar
COPY $JAR dist/jit.options /opt/

# Class loading dominates startup, so build a class data sharing (CDS) archive.
RUN java -XX:ArchiveClassesAtExit=/opt/queue.jsa -jar /opt/queue.jar demo --once

# A numeric UID, because Kubernetes cannot verify runAsNonRoot from a name.
USER 10001
WORKDIR /config
VOLUME /data

# The node listens on all interfaces, so it starts only with certificates and an access file.
ENV RAFTQUEUE_DIR=/data \
    RAFTQUEUE_HADDR=:3000 \
    RAFTQUEUE_RBIND=:3001
EXPOSE 3000 3001

# The process is PID 1 and receives SIGTERM directly, so docker stop lets it transfer leadership (10 s is enough).
# With RAFTQUEUE_VOTERS, a node may need 25 s to hand over its vote: add --stop-timeout 30 to docker run.
STOPSIGNAL SIGTERM
ENTRYPOINT ["java", "@/opt/jit.options", "-XX:SharedArchiveFile=/opt/queue.jsa", "-Xlog:cds*=off", "-XX:MaxRAMPercentage=50", "-XX:+ExitOnOutOfMemoryError", "-jar", "/opt/queue.jar"]
