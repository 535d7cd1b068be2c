"""Lists the components of an unpacked release with native libraries for x86-64 but not ARM. Usage: processors.py DIR"""
import collections
import glob
import os
import re
import sys
import zipfile

X86_64, ARM_64 = 62, 183  # ELF machine types
# Optional for BookKeeper: the checksum has a Java fallback, and CPU affinity is used only with busy-waiting.
# Optional for Hazelcast: its libraries serve the ICMP failure detector and thread affinity, both of which are disabled.
OPTIONAL = {"circe-checksum", "cpu-affinity", "hazelcast"}

processors = collections.defaultdict(set)
for path in glob.glob(sys.argv[1] + "/lib/*.jar"):
    part = re.sub(r"-\d.*", "", os.path.basename(path))
    with zipfile.ZipFile(path) as jar:
        for name in jar.namelist():
            if name.endswith(".so"):
                with jar.open(name) as library:
                    processors[part].add(int.from_bytes(library.read(20)[18:], "little"))
assert {"rocksdbjni", "zstd-jni"} <= processors.keys(), processors
missing = [part for part, found in processors.items() if X86_64 in found and ARM_64 not in found and part not in OPTIONAL]
if missing:
    print("\n".join(missing))
sys.exit(bool(missing))
