# Stands for all images of other people in docker-compose.yml. stand-in.sh plays their entry points.
FROM debian:trixie-slim
RUN apt-get update \
    && apt-get install --yes --no-install-recommends postgresql-common wget \
    && echo 'create_main_cluster = false' >>/etc/postgresql-common/createcluster.conf \
    && apt-get install --yes --no-install-recommends postgresql-17 prometheus \
    && rm -rf /var/lib/apt/lists/*
COPY . /usr/local/bin/
ENTRYPOINT ["stand-in.sh"]
