#!/bin/bash
# The two readiness checks of Confluent's `cub` that Compose files use with a broker's image.

usage() {
  echo 'usage: cub kafka-ready BROKERS SECONDS (-b HOST:PORT | -z HOST:PORT) [-c CLIENT_PROPERTIES]' >&2
  echo '       cub zk-ready HOST:PORT SECONDS' >&2
  exit 2
}

# Repeats a check until it succeeds or $seconds have passed.
wait_for() {
  [[ $seconds =~ ^[0-9]+$ ]] || usage
  local deadline=$((SECONDS + 10#$seconds))
  until left=$((deadline > SECONDS ? deadline - SECONDS : 1)) && "$1"; do
    if ((SECONDS >= deadline)); then
      printf 'cub: %s within %s s\n%s\n' "$2" "$seconds" "$output" >&2
      exit 1
    fi
    sleep 0.5
  done
}

list_znode() {
  output=$(timeout "$left" zookeeper-shell "$zookeeper" ls "$1" 2>&1)
}

zookeeper_is_ready() {
  list_znode /
}

brokers_are_ready() {
  local found
  if [[ -n $zookeeper ]]; then
    list_znode /brokers/ids || return
    found=$(grep -E '^\[[0-9, ]*\]$' <<<"$output" | grep -oE '[0-9]+' | wc -l)
  else
    output=$(timeout "$left" kafka-broker-api-versions --bootstrap-server "$bootstrap" "${config[@]}" 2>&1) || return
    found=$(grep -c '(id: .*) -> ($' <<<"$output")
  fi
  output="Found $found."
  ((found >= 10#$brokers))
}

zookeeper= bootstrap= config=() words=()
while (($# > 0)); do
  case $1 in
    -b | --bootstrap_broker_list | --bootstrap-broker-list | --bootstrap-servers) bootstrap=$2 ;;
    -z | --zookeeper_connect | --zookeeper-connect) zookeeper=$2 ;;
    -c | --config)
      config=(--command-config "$2")
      [[ -n $bootstrap ]] || bootstrap=$(sed -n 's/^bootstrap\.servers *= *//p' "$2")
      ;;
    -*) usage ;;
    *) words+=("$1"); shift; continue ;;
  esac
  shift 2 || usage
done
((${#words[@]} == 3)) || usage
seconds=${words[2]}

case ${words[0]} in
  kafka-ready)
    brokers=${words[1]}
    [[ $brokers =~ ^[0-9]+$ && -n $bootstrap$zookeeper ]] || usage
    wait_for brokers_are_ready "$brokers brokers were not ready"
    ;;
  zk-ready)
    # Without the chroot, which may not exist yet.
    zookeeper=${words[1]%%/*}
    wait_for zookeeper_is_ready "ZooKeeper at $zookeeper was not ready"
    ;;
  *) usage ;;
esac
