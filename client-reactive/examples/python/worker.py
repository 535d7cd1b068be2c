# Processes the events of a reader group, using only the standard library.
#   python3 worker.py http://127.0.0.1:10081/v1/scopes/shop/readergroups/packers

import json, sys, time, urllib.request

def post(action, **body):
    while True:
        try:
            return json.load(urllib.request.urlopen(f"{sys.argv[1]}/{action}", json.dumps(body).encode(), timeout=60))
        except OSError as error:
            status = getattr(error, "code", 503)
            if status == 409 and action != "fetch":
                return {}  # the answer came too late, so the event is delivered again
            if status not in (429, 502, 503, 504):
                sys.exit(error.read().decode())
            time.sleep(1)

while not (response := post("fetch")).get("ended"):
    for event in response["events"]:
        try:
            print("done:", event["text"], flush=True)  # your work
            post("ack", delivery=event["delivery"])
        except Exception as error:
            post("nack", delivery=event["delivery"], error=repr(error))
