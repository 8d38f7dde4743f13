# Shared by the scripts in this folder.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# The cache holds programs and images. The state folder exists only while a node runs.
cache=${QUORUM_CLUSTER_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quorum-probe-cluster}
state=$cache/state
# The release of the API server and the controller manager. All other programs are from 1.34,
# because that is the last release whose kubelet runs with cgroup v1.
kubernetes=${QUORUM_CLUSTER_KUBERNETES:-1.34}
programs=$cache/kubernetes-$kubernetes:$cache/kubernetes-1.34:$cache/bin
# The tests are short of CPU time rather than memory, so Go's compiler, kubectl and the node collect garbage less often.
export GOGC=400
node=qp-node
node_ip=172.30.0.2
# With QUORUM_CLUSTER_DUAL_STACK=1, the node, its pods and its Services also get IPv6 addresses. IPv4 stays the primary family.
node_ipv6=fd00:30::2
is_dual_stack() { [[ ${QUORUM_CLUSTER_DUAL_STACK:-0} == 1 ]]; }
node_ips=$node_ip
pod_ranges=10.244.0.0/16
service_ranges=10.96.0.0/16
pod_network=pods.conflist
if is_dual_stack; then
  node_ips+=,$node_ipv6
  pod_ranges+=,fd00:244::/56
  service_ranges+=,fd00:96::/112
  pod_network=pods-dual-stack.conflist
fi
# The name of the node's cgroup in each cgroup v1 hierarchy.
group=qpkube
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)

# Writes a configuration file and replaces @state@, @here@ and @pod_ranges@ with their values.
fill() { sed -e "s#@state@#$state#g" -e "s#@here@#$here#g" -e "s#@pod_ranges@#$pod_ranges#g" "$here/$1" >"$2"; }

# Checks the command line as well as the PID, because the kernel may have reused the PID.
is_up() { [[ -f $state/node.pid ]] && tr "\0" " " <"/proc/$(<"$state/node.pid")/cmdline" 2>/dev/null | grep -q /test/extended/cluster/node/init; }

# Creates a cgroup in each hierarchy.
create_cgroups() { # PATH
  local controller file cpuset=/sys/fs/cgroup/cpuset/$1
  for controller in "${controllers[@]}"; do
    if [[ -d /sys/fs/cgroup/$controller ]]; then mkdir -p "/sys/fs/cgroup/$controller/$1"; fi
  done
  # A cpuset cgroup accepts no process until its CPUs and memory nodes are set.
  for file in cpuset.cpus cpuset.mems; do cat "$cpuset/../$file" >"$cpuset/$file"; done
}

remove_cgroups() { # PATH
  local controller folder
  for controller in "${controllers[@]}" unified; do
    folder=/sys/fs/cgroup/$controller/$1
    for _ in {1..10}; do
      [[ -d $folder ]] || break
      find "$folder" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.5
    done
    if [[ -d $folder ]]; then echo "$folder could not be removed" >&2; fi
  done
}

# Starts a node's init process in new namespaces, and records its PID.
start_in_namespaces() { # PID-FILE LOG COMMAND...
  setsid nohup unshare --net --mount --pid --ipc --uts --fork --kill-child --mount-proc --propagation private \
    "${@:3}" >"$2" 2>&1 </dev/null &
  local holder=$! pid
  for _ in {1..100}; do
    pid=$(tr -d ' ' <"/proc/$holder/task/$holder/children") && [[ -n $pid ]] && break
    sleep 0.05
  done
  echo "$pid" >"$1"
}

# Kills a node's init process, which ends every process in its PID namespace.
stop_namespaces() { # PID-FILE
  local pid
  pid=$(<"$1")
  kill -KILL "$pid"
  for _ in {1..100}; do kill -0 "$pid" 2>/dev/null || break; sleep 0.1; done
}

# Gives a node's init process its own /run, and keeps its kubelet from changing the machine.
isolate_runtime_state() {
  local sysctl file
  mount -t tmpfs tmpfs /run
  mkdir -p /run/containerd /run/netns /run/lock
  echo 'nameserver 127.0.0.53' >/run/resolv.conf
  # The kubelet would change these sysctls for the whole machine, so plain files are mounted over them.
  for sysctl in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_max{keys,bytes}; do
    file=/run/sysctl-${sysctl//\//-}
    cat "/proc/sys/$sysctl" >"$file"
    mount --bind "$file" "/proc/sys/$sysctl"
  done
  mount --make-rshared /
}
