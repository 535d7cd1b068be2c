#!/usr/bin/env bash
# Processes the events of a reader group with curl and jq.
#   bash worker.sh http://127.0.0.1:10081/v1/scopes/shop/readergroups/packers

group=$1
post() {
  until curl -sS --fail --retry 100 --retry-delay 1 "$group/$1" -d "$2"; do
    [ $? != 22 ] || return # the server has rejected the request
    sleep 1
  done
}
work() { jq -r '"done: " + .text'; }

while response=$(post fetch '{}') || exit; do
  [ "$(jq .ended <<<"$response")" != true ] || break
  jq -c '.events[]' <<<"$response" | while read -r event; do
    if work <<<"$event"; then answer=ack; else answer=nack; fi
    post $answer "$(jq -c '{delivery}' <<<"$event")" >/dev/null
  done
done
