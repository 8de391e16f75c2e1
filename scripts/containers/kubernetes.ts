/* Kubernetes' API server and its controllers on loopback, without a scheduler or kubelet. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { certificatesFor } from './certificates.ts';
import { eventually, startServer, writeFolder } from './podman.ts';

const SERVER = 'https://127.0.0.1:6443';
const ETCD = 'http://127.0.0.1:2379';
export const CORE = '/api/v1/namespaces/default';
const token = randomUUID();
const tls = certificatesFor('127.0.0.1');

export async function api<Answer>(method: string, path: string, body?: object): Promise<Answer> {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { authorization: `Bearer ${token}`, 'content-type': type };
  const request = https.request(SERVER + path, { method, headers, ca: tls.ca }).end(JSON.stringify(body));
  const [response] = await once(request, 'response');
  const answer = await text(response);
  if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${answer}`);
  return JSON.parse(answer);
}

/** Starts the servers, and sets KUBECONFIG. The default namespace enforces the restricted profile. */
export async function startKubernetes(): Promise<void> {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const folder = writeFolder('kubernetes', {
    ...tls,
    accounts: privateKey.export({ type: 'sec1', format: 'pem' }),
    tokens: `${token},admin,1,system:masters\n`,
    config: JSON.stringify({
      clusters: [{ name: 'test', cluster: { server: SERVER, 'certificate-authority': 'ca' } }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'default' } }],
      'current-context': 'test',
    }),
  });
  process.env['KUBECONFIG'] = `${folder}/config`;
  startServer(
    'etcd',
    `--data-dir=${folder}/etcd`,
    `--listen-client-urls=${ETCD}`,
    `--advertise-client-urls=${ETCD}`,
  );
  startServer(
    'kube-apiserver',
    `--etcd-servers=${ETCD}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    `--tls-cert-file=${folder}/certificate`,
    `--tls-private-key-file=${folder}/key`,
    `--token-auth-file=${folder}/tokens`,
    '--service-account-issuer=test',
    `--service-account-key-file=${folder}/accounts`,
    `--service-account-signing-key-file=${folder}/accounts`,
  );
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await eventually(() => api('PATCH', CORE, { metadata: { labels } }));
  startServer(
    'kube-controller-manager',
    `--kubeconfig=${folder}/config`,
    '--secure-port=0',
    '--leader-elect=false',
    '--controllers=statefulset,serviceaccount,disruption,garbagecollector',
  );
  await eventually(() => api('GET', `${CORE}/serviceaccounts/default`));
}
