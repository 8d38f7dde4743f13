import { lookUpAnyMember, readPassword } from '../lookups.ts';
import type { Action } from './action.ts';
import { listServers } from './redis-nodes.ts';

export const ACCEPT_NEW_PASSWORD: Action = {
  name: 'accept-new-password',
  type: 'configure',
  says: [
    "NEW is the password in the Secret, and the running servers still need the old one for the login. To rotate a password, first run ACL SETUSER default '>NEW' with redis-cli on every running server and sentinel that requires the old one, and then CONFIG SET masterauth NEW on every Redis server. The servers then accept both passwords during the rollout. Each sentinel also needs SENTINEL SET MASTER-NAME auth-pass NEW and, if the sentinels have that password too, SENTINEL CONFIG SET sentinel-pass NEW. If Sentinel and Redis have different passwords, create one ACL user on both, and use that login.",
  ],
  async run({ shell }) {
    const member = await lookUpAnyMember(shell);
    const password = await readPassword(shell, member);
    const [{ name: container, env }] = member.spec.containers;
    const variable = env.find(({ name }) => name.endsWith('_PASSWORD'))?.name;
    // A running container still has the old password in its environment.
    const exec = (pod: string, args: string) =>
      `kubectl exec ${pod} -c ${container} -- sh -c 'REDISCLI_AUTH=$${variable} redis-cli -e "$@"' sh ${args}`;
    const running: string[] = [];
    for (const { pod } of await listServers(shell))
      if ((await shell.attempt(exec(pod, 'ping'))).code === 0) running.push(pod);
    const sendToAll = async (args: string) => {
      for (const pod of running) await shell.run(exec(pod, args));
    };
    for (const port of [6379, 26_379])
      await sendToAll(`-p ${port} acl setuser default '>${password}'`);
    await sendToAll(`config set masterauth ${password}`);
    const [, name] = (await shell.run(exec(running[0] ?? '', '-p 26379 sentinel masters'))).split(
      '\n',
    );
    await sendToAll(`-p 26379 sentinel set ${name} auth-pass ${password}`);
    await sendToAll(`-p 26379 sentinel config set sentinel-pass ${password}`);
  },
};
