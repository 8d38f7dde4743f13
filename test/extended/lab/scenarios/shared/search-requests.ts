import { type Place, runInPod } from '../../harness/system.ts';

/** Sends a request to an Elasticsearch or OpenSearch node, and returns the response's body even for an HTTP error. */
export async function sendRequest(
  place: Place,
  method: string,
  path: string,
  body?: object,
): Promise<string> {
  const url = `http://${place.pod.address}:9200${path}`;
  const data = body === undefined ? [] : ['--json', JSON.stringify(body)];
  return (await runInPod(place, ['curl', '--silent', '--request', method, ...data, url], 30)) ?? '';
}
