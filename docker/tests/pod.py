"""Creates a pod from a StatefulSet template, as Kubernetes would. Usage: pod.py MANIFESTS"""
import sys
import yaml

for manifest in yaml.safe_load_all(open(sys.argv[1])):
    if manifest and manifest["kind"] == "StatefulSet":
        name = manifest["metadata"]["name"] + "-0"
        spec = manifest["spec"]["template"]["spec"]
        for claim in manifest["spec"]["volumeClaimTemplates"]:
            volume = claim["metadata"]["name"]
            spec["volumes"].append({"name": volume, "persistentVolumeClaim": {"claimName": volume + "-" + name}})
        labels = manifest["spec"]["template"]["metadata"]["labels"]
        print(yaml.safe_dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": labels}, "spec": spec}))
