"""Serves EC2 instance metadata on loopback. Usage: metadata.py INSTANCE_ID ZONE USER_DATA_FILE SIGNALS_FILE ADDRESS NUMBER

Also accepts CloudFormation signals, which the emulator does not support, and writes them to a file."""
import http.server
import json
import sys
import urllib.parse

instance, zone, user_data, signals, address, number = sys.argv[1:]
name = "ip-" + address.replace(".", "-")
CREDENTIALS = {"Code": "Success", "Type": "AWS-HMAC", "AccessKeyId": "test", "SecretAccessKey": "test", "Token": "test",
               "LastUpdated": "2026-01-01T00:00:00Z", "Expiration": "2099-01-01T00:00:00Z"}
TREE = {
    "api": {"token": "token"},
    "meta-data": {
        "ami-id": "ami-1",
        "hostname": name,
        "instance-id": instance,
        "local-hostname": name,
        "local-ipv4": address,
        "iam": {"security-credentials": {"role": json.dumps(CREDENTIALS)}},
        "tags": {"instance": {"headrace-number": number, "headrace-stack": "streams-" + number}},
        "placement": {"availability-zone": zone, "region": "us-east-1"},
    },
    "user-data": open(user_data).read(),
}


class MetadataHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        found = TREE
        for part in [part for part in self.path.split("/") if part][1:]:  # skip the API version
            found = found.get(part) if isinstance(found, dict) else None
        if isinstance(found, dict):
            found = "\n".join(name + "/" * isinstance(inner, dict) for name, inner in found.items())
        self.respond(404 if found is None else 200, found or "")

    do_PUT = do_GET

    def do_POST(self):
        query = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        with open(signals, "a") as file:
            file.write(query["Status"][0] + "\n")
        space = "http://cloudformation.amazonaws.com/doc/2010-05-15/"
        self.respond(200, f'<SignalResourceResponse xmlns="{space}"><ResponseMetadata/></SignalResourceResponse>')

    def respond(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())


http.server.ThreadingHTTPServer(("127.0.0.1", 1338), MetadataHandler).serve_forever()
