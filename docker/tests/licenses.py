"""Lists the components of an unpacked release that lack a license text. Usage: licenses.py DIR"""
import glob
import json
import re
import sys
import zipfile

folder = sys.argv[1]
missing = []
parts = json.load(open(folder + "/sbom.json"))["components"]
assert len(parts) > 100, len(parts)
for part in parts:
    licenses = json.dumps(part.get("licenses", []))
    if "Apache" in licenses or "CC0" in licenses:  # LICENSE covers Apache; CC0 requires no text
        continue
    own = [text for text in glob.glob(folder + "/licenses/*.txt") if part["name"].startswith(text[len(folder) + 10 : -4])]
    jars = glob.glob("%s/lib/%s-%s*.jar" % (folder, part["name"], part["version"]))
    inside = [name for jar in jars for name in zipfile.ZipFile(jar).namelist() if re.search("(?i)license|copying", name)]
    if not own and not inside:
        missing.append("%s %s: %s" % (part["name"], part["version"], licenses))
if missing:
    print("\n".join(missing))
sys.exit(bool(missing))
