import { fetchKafka } from '../systems/kafka/kafka.ts';
import type { Launcher, LogScenario, Server } from './recorder.ts';

const CAUGHT_UP = /Loaded new metadata/;
/** Kafka logs two lines for each failed connection, so a short tail would lack the state changes. */
const MAX_LINES = 120;

/** The nodes find the controllers through `controller.quorum.bootstrap.servers`. */
export function createKafkaLauncher(): Promise<Launcher> {
  return fetchKafka('controller', null, 3);
}

export const KAFKA_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  async quorum(a, b, c) {
    // A follower without a leader returns to FollowerState after each failed pre-vote.
    const failedPreVote = /to FollowerState.* from ProspectiveState[\s\S]*not be established/;
    for (const server of [a, b]) await server.start();
    for (const server of [a, b]) await server.waitFor(CAUGHT_UP);
    // The third controller is a follower, because it joins a quorum that has a leader.
    await c.start();
    await c.waitFor(CAUGHT_UP);
    await c.start();
    await c.save('healthy.restarted-follower', /Kafka Server started/, MAX_LINES);
    await c.waitFor(CAUGHT_UP);
    for (const server of [a, b]) await server.stop();
    await c.save('peer-unreachable.quorum-lost', failedPreVote, MAX_LINES);
    await c.start();
    await c.save('peer-unreachable.restarted-alone', failedPreVote, MAX_LINES);
    await a.start();
    await c.save('recovered.two-of-three', CAUGHT_UP, MAX_LINES);

    await convertToBroker(b);
    await b.start();
    await b.waitFor(/Kafka Server started/);
    for (const server of [a, c]) await server.stop();
    await b.save('peer-unreachable.running-broker', /send a heartbeat.*not be established/s);
    await b.stop();
    await b.shell('rm -r data/__cluster_metadata-0');
    await b.start();
    await b.save('peer-unreachable.new-broker', /(?:Connection to node -\d.*){3}/s);
  },
};

async function convertToBroker(server: Server): Promise<void> {
  await server.shell(`
    sed -i 's/^node.id=.*/node.id=4/' server.properties data/meta.properties
    sed -i 's/^process.roles=.*/process.roles=broker/; /listeners=/d' server.properties
    echo listeners=PLAINTEXT://${server.pod.address}:9092 >> server.properties
    rm -r data/__cluster_metadata-0`);
}
