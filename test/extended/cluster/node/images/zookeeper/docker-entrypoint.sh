#!/bin/bash
# Behaves like the official image's entry point does for a non-root user.
set -e
if [[ ! -f $ZOO_DATA_DIR/myid ]]; then
  echo "${ZOO_MY_ID:-1}" >"$ZOO_DATA_DIR/myid"
fi
exec "$@"
