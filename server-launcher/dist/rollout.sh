#!/bin/sh
# Replaces the outdated pods of statefulset.yaml without losing the majority. Arguments go to kubectl:
#
#   kubectl set image statefulset/raftqueue node=IMAGE
#   sh rollout.sh [--namespace=NAME]
#
# For application-statefulset.yaml, set STATEFULSET=app. It names the StatefulSet, its disruption budget and the label "app" of its pods.
#
# Pods are evicted, not deleted, so the API server refuses to stop a ready pod while another is not ready.
# It is safe to interrupt this script and to run it again.
set -eu
name=${STATEFULSET:-raftqueue}

# Without the budget, every eviction would be granted at once.
namespace=$(kubectl "$@" get poddisruptionbudget "$name" -o 'jsonpath={.metadata.namespace}')

reported=
while :; do
  state=$(kubectl "$@" get statefulset "$name" \
    -o 'jsonpath={.metadata.generation} {.spec.replicas} {.status.observedGeneration} {.status.updateRevision}')
  read -r generation replicas observed revision <<END
$state
END
  if [ "$generation" != "$observed" ]; then # the revision is still the previous one
    sleep 1
    continue
  fi

  pods=$(kubectl "$@" get pods -l "app=$name,controller-revision-hash" -o 'jsonpath={range .items[*]}{.metadata.name} {.metadata.uid} {.metadata.labels.controller-revision-hash} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}')
  updated=0
  report=
  while read -r pod uid hash ready; do
    if [ -z "$pod" ]; then
      continue
    elif [ "$hash" != "$revision" ]; then
      # The uid protects a pod that has replaced this one in the meantime.
      eviction='{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"'$pod'"},"deleteOptions":{"preconditions":{"uid":"'$uid'"}}}'
      if response=$(echo "$eviction" | kubectl "$@" create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" -f - 2>&1); then
        status="stopping"
      else
        case $response in
          *TooManyRequests*) status="waiting until the other pods are ready" ;;
          *NotFound* | *Conflict*) status="stopping" ;;
          *) echo "cannot evict $pod: $response" >&2 && exit 1 ;;
        esac
      fi
    elif [ "$ready" = True ]; then
      status="up to date"
      updated=$((updated + 1))
    else
      status="starting"
    fi
    report="$report${report:+; }$pod: $status"
  done <<END
$pods
END

  if [ "$report" != "$reported" ]; then
    echo "$report"
    reported=$report
  fi
  if [ "$updated" -eq "$replicas" ]; then
    exit 0
  fi
  sleep 1
done
