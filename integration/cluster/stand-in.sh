#!/bin/sh
# Starts the server that a service of docker-compose.yml expects of its image, and tells which by the arguments.
set -eu

postgres() {
    export PGDATA=/var/lib/postgresql/data PATH="/usr/lib/postgresql/17/bin:$PATH"
    as="setpriv --reuid postgres --regid postgres --clear-groups"
    install --directory --owner postgres --mode 700 "$PGDATA"
    $as initdb --no-sync --encoding UTF8 --auth-local trust --auth-host scram-sha-256
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    $as pg_ctl start --options "-c listen_addresses='' $*"
    $as createdb "$POSTGRES_DB"
    for script in /docker-entrypoint-initdb.d/*.sql; do $as psql --set ON_ERROR_STOP=1 --file "$script" "$POSTGRES_DB"; done
    $as pg_ctl stop
    exec $as postgres -c 'listen_addresses=*' "$@"
}

case $1 in
    --health) exec versitygw "$@" ;;
    --jetstream) exec nats-server "$@" ;;
    --config.file=*) exec prometheus "$@" ;;
    -c) postgres "$@" ;;
    *) exec "$@" ;;
esac
