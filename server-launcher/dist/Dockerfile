# A RaftQueue node as a container. From server-launcher, after `mvn package`:
#
#   docker build -f dist/Dockerfile -t raftqueue .
#   docker network create queues
#   docker run --rm -v config:/config raftqueue certs -cluster=shop node01=node01 node02=node02 node03=node03
#   docker run --rm -v config:/config raftqueue token ops admin        # prints the token of an operator, once
#   docker run -d --restart unless-stopped --name node01 --network queues -v node01:/data -v config:/config:ro -p 3000:3000 \
#     -e RAFTQUEUE_TLS=certs -e RAFTQUEUE_ACCESS=access.txt \
#     -e RAFTQUEUE_ID=node01 -e RAFTQUEUE_LEADER=true -e RAFTQUEUE_RADDR=node01:3001 raftqueue
#   docker run -d --restart unless-stopped --name node02 --network queues -v node02:/data -v config:/config:ro \
#     -e RAFTQUEUE_TLS=certs -e RAFTQUEUE_ACCESS=access.txt \
#     -e RAFTQUEUE_ID=node02 -e RAFTQUEUE_PADDR=node01:3000 -e RAFTQUEUE_RADDR=node02:3001 raftqueue
#   docker cp node01:/config/certs/ca.pem . && curl --cacert ca.pem https://localhost:3000/readyz
#
# "docker start node01" brings a stopped node back. For a new image, "docker rm node01" and run the same line again: the
# data is in the volume. On several machines, give each its own file of certs/, and all of them the same access.txt.
FROM eclipse-temurin:21-jre

RUN useradd --system --uid 10001 raftqueue && install -d -o raftqueue -m 0700 /data /config
COPY target/queue.jar dist/jit.options /opt/

# A start spends most of its time on loading classes. Java stores them here once.
RUN java -XX:ArchiveClassesAtExit=/opt/queue.jsa -jar /opt/queue.jar demo --once

# By its number, because Kubernetes cannot tell from a name that it is not root.
USER 10001
WORKDIR /config
VOLUME /data

# A container's ports are reached from outside by design, so a node starts only with certificates and an access file.
ENV RAFTQUEUE_DIR=/data \
    RAFTQUEUE_HADDR=:3000 \
    RAFTQUEUE_RBIND=:3001
EXPOSE 3000 3001

# The process is PID 1 and gets SIGTERM itself: docker stop lets it hand leadership over (10 s are enough).
STOPSIGNAL SIGTERM
ENTRYPOINT ["java", "@/opt/jit.options", "-XX:SharedArchiveFile=/opt/queue.jsa", "-Xlog:cds*=off", "-XX:MaxRAMPercentage=50", "-XX:+ExitOnOutOfMemoryError", "-jar", "/opt/queue.jar"]
