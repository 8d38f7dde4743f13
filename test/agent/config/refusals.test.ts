import assert from 'node:assert/strict';
import { test } from 'node:test';
import { invoke, type TestInputs } from './invocation.ts';

const flags = (...argv: readonly string[]): TestInputs => ({ argv });
const variable = (name: string, value: string): TestInputs => ({ environment: { [name]: value } });
const file = (text: string): TestInputs => ({ argv: ['--config=qp.yaml'], file: text });

const REFUSALS: readonly (readonly [TestInputs, string])[] = [
  // Unknown commands and options
  [flags('bogus'), 'unknown command "bogus"; run "quorum-probe help" to list the commands'],
  [
    flags('bogus', '--help'),
    'unknown command "bogus"; run "quorum-probe help" to list the commands',
  ],
  [flags('help', 'scna'), 'unknown command "scna"; did you mean scan?'],
  [
    flags('help', 'scan', 'serve'),
    'unexpected argument "serve"; help accepts only one command name',
  ],
  [flags('-x'), 'unknown option "-x"; run "quorum-probe serve --help" to list the options'],
  [flags('completion'), 'completion: a shell name is required; specify bash or zsh'],
  [flags('completion', 'fish'), 'completion: "fish" is not supported; specify bash or zsh'],
  [flags('--profile=zk'), '--profile: "zk" is not a built-in profile; did you mean zookeeper?'],
  [
    flags('profiles', '--show', 'auto'),
    '--show: "auto" is not a built-in profile; run "quorum-probe profiles" to list the profiles',
  ],
  [
    flags('scan', '--profile=auto', '--profile-file=own.yaml'),
    '--profile and --profile-file are mutually exclusive; set only one of them',
  ],
  [
    flags('scan', '--ensemble', '-o', 'short'),
    '--output short cannot be combined with --ensemble; use the table or json format, or remove --ensemble',
  ],
  [flags('scna'), 'unknown command "scna"; did you mean scan?'],
  [
    flags('scan', 'zk-0'),
    'unexpected argument "zk-0"; to scan saved ss or netstat output, use --input FILE; pass other options as --name=value',
  ],
  [flags('--memebers', 'a,b'), 'unknown option "--memebers"; did you mean --members?'],
  [flags('-members', 'a,b'), 'unknown option "-members"; did you mean --members?'],
  [flags('--pod_name=x'), 'unknown option "--pod_name"; did you mean --pod-name?'],
  [flags('--no-bootstrap'), 'unknown option "--no-bootstrap"; did you mean --bootstrap?'],
  [flags('scan', '--jsn'), 'unknown option "--jsn"; did you mean --json?'],
  [flags('--json'), '--json is not supported by serve; it is an option of scan and diagnose'],
  [
    flags('profiles', '--mesh=none'),
    '--mesh is not supported by profiles; it is an option of serve, scan, diagnose and rollout',
  ],
  [
    flags('--members', '--json'),
    '--members needs a value, and "--json" looks like an option; use --members=LIST',
  ],
  [
    flags('profiles', '--show=zoo'),
    '--show: "zoo" is not a built-in profile; did you mean zookeeper?',
  ],
  [flags('profiles', '--show'), '--show needs a value; use --show=NAME'],
  [
    flags('schema', 'reports'),
    'unknown schema "reports"; valid values are report, profile, hosts, ensemble, diagnosis',
  ],
  [flags('--members'), '--members needs a value; use --members=LIST'],
  [flags('--members='), '--members needs a value; use --members=LIST'],
  [flags('--bootstrap'), '--bootstrap needs a value; use --bootstrap=true|false'],
  [
    flags('--settle=1s', '--settle=2s'),
    '--settle is specified more than once; remove the duplicate',
  ],
  [
    variable('QUORUM_PROBE_MEMBER', 'a'),
    'unknown environment variable "QUORUM_PROBE_MEMBER"; did you mean QUORUM_PROBE_MEMBERS?',
  ],
  [
    variable('QUORUM_PROBE_LISTEN_PORT', '1'),
    'unknown environment variable "QUORUM_PROBE_LISTEN_PORT"; did you mean QUORUM_PROBE_LISTEN?',
  ],

  // The configuration file
  [
    flags('--config=nowhere'),
    '--config: cannot read "nowhere": there is no such file; specify a readable YAML file',
  ],
  [
    variable('QUORUM_PROBE_CONFIG', 'nowhere'),
    'QUORUM_PROBE_CONFIG: cannot read "nowhere": there is no such file; specify a readable YAML file',
  ],
  [file('podName: zk-0'), 'qp.yaml: unknown key "podName"; did you mean pod-name?'],
  [
    file('config: other'),
    'qp.yaml: a configuration file cannot include another file; remove the key "config"',
  ],
  [
    file('- members'),
    'qp.yaml: expected a YAML mapping of option names to values, such as members: zk-0,zk-1,zk-2',
  ],
  [
    file('members: [a'),
    'qp.yaml: not valid YAML: Flow sequence in block collection must be sufficiently indented and end with a ] at line 1, column 12',
  ],
  [
    file('settle: 1s\nsettle: 2s'),
    'qp.yaml: not valid YAML: Map keys must be unique at line 2, column 1',
  ],
  [file('settle: [1s]'), 'settle in qp.yaml: the value has the wrong type; expected one value'],
  [
    file('members: {a: b}'),
    'members in qp.yaml: the value has the wrong type; expected a list or a comma-separated string',
  ],
  [
    file('ports: [2181]'),
    'ports in qp.yaml: the value has the wrong type; expected a mapping of port roles to port numbers, or a string such as client=2181+2281',
  ],
  [
    file('settle: 5'),
    'settle in qp.yaml: "5" is not a duration; use a value such as 500ms, 5s or 1m',
  ],

  // Values
  [
    flags('--profile=zookeper'),
    '--profile: "zookeper" is not a built-in profile; did you mean zookeeper?',
  ],
  [flags('--members=a,,b'), '--members: the list has an empty entry; remove the extra comma'],
  [flags('--members=a,A'), '--members: the list contains "A" twice; remove the duplicate'],
  [
    flags('--members=a:2888'),
    '--members: "a:2888" must not include a port; use "a", and set non-default ports with --ports',
  ],
  [flags('--ensemble-size=0'), '--ensemble-size: "0" is not a whole number from 1 to 1000'],
  [
    flags('--pod-ip=zk-0'),
    '--pod-ip: "zk-0" is not an IP address; use a value such as 10.0.0.7 or fd00::7',
  ],
  [flags('--pod-ip=::'), '--pod-ip: "::" is a wildcard address; use the pod\'s own address'],
  [
    flags('--pod-name=a b'),
    '--pod-name: "a b" is neither an IP address nor a host name; use a value such as 10.0.0.7, fd00::7 or zk-0.zk',
  ],
  [
    flags('--mesh=istio'),
    '--mesh: "istio" is unknown; valid values are auto, none, istio-sidecar, istio-ambient, linkerd, kuma, consul',
  ],
  [
    variable('QUORUM_PROBE_SETTLE', '5'),
    'QUORUM_PROBE_SETTLE: "5" is not a duration; use a value such as 500ms, 5s or 1m',
  ],
  [flags('--bootstrap=maybe'), '--bootstrap: "maybe" is neither true nor false'],
  [
    flags('serve', '--port', '8080'),
    `unknown option "--port"; use --listen [HOST:]PORT for the sidecar's own port, or --ports for the ports of the monitored server`,
  ],
  [flags('profiles', 'etcd'), 'unexpected argument "etcd"; to print one profile, use --show NAME'],
  [
    file('replicas: 3\n---\nsettle: 1s\n'),
    'qp.yaml: a second YAML document starts at line 2, column 1, but the file must contain only one; remove the separator or the extra document',
  ],
  [
    flags('--ask=srvr,envy'),
    '--ask: "envy" is unknown; valid values are server, srvr, envoy, peers',
  ],
  [
    flags('--log-level=trace'),
    '--log-level: "trace" is unknown; valid values are debug, info, warn, error, silent',
  ],
  [
    flags('--listen=localhost'),
    '--listen: "localhost" has no port; use a value such as 4888 or 127.0.0.1:4888',
  ],
  [flags('--listen=65536'), '--listen: "65536" has no valid port; use a number from 0 to 65535'],
  [
    flags('--listen=::1:4888'),
    '--listen: "::1:4888" is ambiguous; put an IPv6 address in brackets, as [::1]:4888',
  ],
  ...['0', '70000', 'x', '10.0.0.7:15000', 'admin:15000', '127.evil.org:1', '::1:15000'].map(
    (admin) =>
      [
        flags(`--envoy-admin=${admin}`),
        `--envoy-admin: ${JSON.stringify(admin)} is not a valid address for this pod's Envoy admin interface; use a port, such as 15000, or a loopback address and the port, such as 127.0.0.1:15000 or [::1]:15000`,
      ] as const,
  ),
  [
    flags('--listen=a b:1'),
    '--listen: "a b:1" has an invalid host; use a value such as 4888 or 127.0.0.1:4888',
  ],
  [
    flags('--listen-health=4888'),
    '--listen-health has port 4888, which --listen already uses; choose a different port',
  ],
  [
    flags('--listen=127.0.0.1:4900', '--listen-health=4900'),
    '--listen-health has port 4900, which --listen already uses; choose a different port',
  ],
  [
    flags('--ports=2181'),
    '--ports: "2181" does not have the format ROLE=PORT[+PORT]; use a value such as client=2181+2281',
  ],
  [flags('--ports=client=0'), '--ports: "0" is not a port; use a number from 1 to 65535'],
  [
    flags('--ports=clint=1'),
    '--ports: the profile zookeeper has no port role "clint"; did you mean client?',
  ],
  [
    flags('--ports=client=1,client=2'),
    '--ports: the port role "client" is specified twice; combine its ports, as in client=2181+2281',
  ],
  [
    flags('--ports=client=2888'),
    '--ports: port 2888 cannot be both client and quorum; use a different port number for each',
  ],
  [flags('--ports=client=1+1'), '--ports: port 1 is listed twice for the port role client'],

  // Contradictions
  [
    flags('--members=a', '--ensemble-size=1'),
    '--members and --ensemble-size are mutually exclusive; set only one of them',
  ],
  [
    flags('--members-file=f', '--service=zk'),
    '--members-file and --service are mutually exclusive; set only one of them',
  ],
  [
    { environment: { QUORUM_PROBE_MEMBERS: 'a', QUORUM_PROBE_ENSEMBLE_SIZE: '1' } },
    'QUORUM_PROBE_MEMBERS and QUORUM_PROBE_ENSEMBLE_SIZE are mutually exclusive; set only one of them',
  ],
  [
    flags('scan', '--proc=x', '--input=y'),
    '--proc and --input are mutually exclusive; set only one of them',
  ],
  [
    flags('--service=zk'),
    "--service: requires --replicas; set it to the StatefulSet's number of replicas",
  ],
  [
    flags('--service=zk:2181', '--replicas=3'),
    '--service: "zk:2181" is not a valid Service name; use a value such as zk or zk.default.svc',
  ],
  [
    { argv: ['--service=zk', '--replicas=3'], hostname: 'laptop' },
    '--service: cannot derive the StatefulSet\'s name, because "laptop" is not a StatefulSet pod name; set --pod-name to a name such as zk-0',
  ],
  [
    { environment: { QUORUM_PROBE_PORT: '9000' } },
    'unknown environment variable "QUORUM_PROBE_PORT"; use QUORUM_PROBE_LISTEN for the sidecar\'s own port, or QUORUM_PROBE_PORTS for the ports of the monitored server',
  ],
  [
    flags('--replicas=3'),
    "--replicas: requires --service, because the pod's headless Service was not found in /etc/hosts (for example, with hostNetwork); outside Kubernetes, use --members or --ensemble-size instead",
  ],
  [
    flags('--members=a', '--first-ordinal=1'),
    '--first-ordinal: requires --service; add --service or remove this option',
  ],
  [
    flags('--observers=a'),
    '--observers: requires --members; list all members there, including the observers',
  ],
  [
    flags('--members-file=f', '--observers=a'),
    '--observers: is not allowed with --members-file, because that file already defines which members are observers; remove --observers',
  ],
  [
    flags('--members=a,b', '--observers=c'),
    '--observers: "c" is not among the members; did you mean a?',
  ],
  [
    flags('--members=a.x,a.y', '--observers=a'),
    '--observers: "a" is ambiguous and could mean "a.x" or "a.y"; use the full host name',
  ],
  [
    flags('--members=a,b', '--observers=a,b'),
    '--observers: all members are listed as observers, but at least one must vote; list only the non-voting members',
  ],
  [
    flags('--ensemble-size=1', '--observers=a'),
    '--observers: all members are listed as observers, but at least one must vote; list only the non-voting members',
  ],
];

for (const [given, problem] of REFUSALS) {
  test(`refused: ${problem}`, async () => {
    assert.deepEqual(await invoke(given), { kind: 'refused', problem });
  });
}
