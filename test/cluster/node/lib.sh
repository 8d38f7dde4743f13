# Shared by the scripts in this folder.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# The cache holds programs and images. The state folder exists only while a node runs.
cache=${QUORUM_CLUSTER_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quorum-probe-cluster}
state=$cache/state
# The release of the API server and the controller manager. All other programs are from 1.34,
# because that is the last release whose kubelet runs with cgroup v1.
kubernetes=${QUORUM_CLUSTER_KUBERNETES:-1.34}
programs=$cache/kubernetes-$kubernetes:$cache/kubernetes-1.34:$cache/bin
node=qp-node
node_ip=172.30.0.2
# The name of the node's cgroup in each cgroup v1 hierarchy.
group=qpkube
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)

# Writes a configuration file and replaces @state@ and @here@ with the real paths.
fill() { sed -e "s#@state@#$state#g" -e "s#@here@#$here#g" "$here/$1" >"$2"; }

# Checks the command line as well as the PID, because the kernel may have reused the PID.
is_up() { [[ -f $state/node.pid ]] && tr "\0" " " <"/proc/$(<"$state/node.pid")/cmdline" 2>/dev/null | grep -q /test/cluster/node/init; }
