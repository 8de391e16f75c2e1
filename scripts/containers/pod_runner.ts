/*
 * A stand-in for scheduler and kubelet: it runs the API server's pods with podman, reports their readiness probes, and
 * stops them when they are deleted. Kubernetes' own controller decides when the next pod is replaced.
 */
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { api, CORE } from './kubernetes.ts';
import { logsOf, podman, workPath, writeFolder } from './podman.ts';

export const NETWORK = 'pods';
/** The time to schedule a pod and attach its volume, in which its replicas fall behind. */
const RESTART_MS = 5_000;

interface Variable {
  name: string;
  value?: string;
  valueFrom?: { fieldRef?: { fieldPath: string }; secretKeyRef?: { name: string; key: string } };
}

interface Volume {
  name: string;
  configMap?: { name: string };
  secret?: { secretName: string };
  persistentVolumeClaim?: { claimName: string };
}

interface Probe {
  httpGet: { path: string; port: string; scheme: string };
  timeoutSeconds: number;
}

interface Container {
  image: string;
  command: string[];
  env: Variable[];
  ports: { name: string; containerPort: number }[];
  volumeMounts: { name: string; mountPath: string; readOnly?: boolean }[];
  resources: { limits: { memory: string } };
  startupProbe: Probe;
  livenessProbe: Probe;
  readinessProbe: Probe;
}

interface Pod {
  metadata: { name: string; uid: string; deletionTimestamp?: string };
  spec: {
    containers: [Container];
    volumes: Volume[];
    subdomain: string;
    securityContext: { runAsUser: number; runAsGroup: number };
    terminationGracePeriodSeconds: number;
  };
}

interface Service {
  spec: { selector?: Record<string, string>; ports: { nodePort?: number; targetPort: string }[] };
}

export class PodRunner {
  /** The exit codes of the pods that were stopped. */
  readonly exits: string[] = [];
  /** The answers of failed probes. */
  readonly refusals = new Set<string>();
  readonly #runs = new Map<string, Promise<void>>();
  readonly #loop: Promise<void>;
  #isStopped = false;

  constructor() {
    this.#loop = this.#watch();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
    await Promise.all(this.#runs.values());
  }

  async #watch(): Promise<void> {
    while (!this.#isStopped) {
      for (const pod of (await api<{ items: Pod[] }>('GET', `${CORE}/pods`)).items) {
        if (!this.#runs.has(pod.metadata.uid)) this.#runs.set(pod.metadata.uid, this.#run(pod));
      }
      await sleep(500);
    }
  }

  async #run(pod: Pod): Promise<void> {
    const { name } = pod.metadata;
    const path = `${CORE}/pods/${name}`;
    await api('POST', `${path}/binding`, { metadata: { name }, target: { name: 'machine' } });
    await podman('run', ...(await argumentsOf(pod)));
    const address = await podman(
      'inspect',
      `--format={{.NetworkSettings.Networks.${NETWORK}.IPAddress}}`,
      name,
    );
    let reported: string | undefined;
    while (!this.#isStopped && (await api<Pod>('GET', path)).metadata.deletionTimestamp === undefined) {
      const status = (await this.#passes(pod.spec.containers[0], address).catch(() => false))
        ? 'True'
        : 'False';
      const conditions = [{ type: 'Ready', status, lastTransitionTime: new Date().toISOString() }];
      if (status !== reported)
        await api('PATCH', `${path}/status`, { status: { phase: 'Running', conditions } });
      reported = status;
      await sleep(500);
    }
    await podman('stop', `--time=${pod.spec.terminationGracePeriodSeconds}`, name);
    this.exits.push(await podman('wait', name));
    fs.appendFileSync(workPath(`${name}.log`), await logsOf(name));
    await podman('rm', name);
    await sleep(RESTART_MS);
    await api('DELETE', `${path}?gracePeriodSeconds=0`);
  }

  async #passes(container: Container, host: string): Promise<boolean> {
    for (const { httpGet, timeoutSeconds } of [
      container.startupProbe,
      container.livenessProbe,
      container.readinessProbe,
    ]) {
      const request = (httpGet.scheme === 'HTTPS' ? https : http).get({
        host,
        port: portOf(container, httpGet.port),
        path: httpGet.path,
        // A kubelet does not verify certificates either.
        rejectUnauthorized: false,
        signal: AbortSignal.timeout(timeoutSeconds * 1_000),
      });
      const [response] = await once(
        request.on('error', () => {}),
        'response',
      );
      const answer = (await response.toArray()).join('');
      if (response.statusCode === 200) continue;
      this.refusals.add(answer);
      return false;
    }
    return true;
  }
}

const portOf = ({ ports }: Container, name: string) => ports.find(port => port.name === name)!.containerPort;

async function argumentsOf({ metadata: { name }, spec }: Pod): Promise<string[]> {
  const [container] = spec.containers;
  const args = [
    '--detach',
    '--read-only',
    '--read-only-tmpfs=false',
    '--cap-drop=all',
    `--name=${name}`,
    `--hostname=${name}`,
    `--network=${NETWORK}`,
    `--network-alias=${name}.${spec.subdomain}.default.svc.cluster.local`,
    `--user=${spec.securityContext.runAsUser}:${spec.securityContext.runAsGroup}`,
    `--memory=${container.resources.limits.memory.replace('i', '')}`,
    `--entrypoint=${JSON.stringify(container.command)}`,
  ];
  for (const variable of container.env) {
    const value = await variableValue(variable, name);
    if (value !== undefined) args.push(`--env=${variable.name}=${value}`);
  }
  for (const mount of container.volumeMounts) {
    const source = await sourceOf(spec.volumes.find(volume => volume.name === mount.name)!, name);
    args.push(`--volume=${source}:${mount.mountPath}:${mount.readOnly ? 'ro' : 'rw'}`);
  }
  for (const { spec: service } of (await api<{ items: Service[] }>('GET', `${CORE}/services`)).items) {
    if (service.selector?.['statefulset.kubernetes.io/pod-name'] !== name) continue;
    args.push(
      ...service.ports.map(port => `--publish=${port.nodePort}:${portOf(container, port.targetPort)}`),
    );
  }
  return [...args, container.image];
}

async function dataOf(kind: 'secrets' | 'configmaps', name: string): Promise<Record<string, string>> {
  const { data } = await api<{ data: Record<string, string> }>('GET', `${CORE}/${kind}/${name}`);
  const decode = (text: string) => (kind === 'secrets' ? Buffer.from(text, 'base64').toString() : text);
  return Object.fromEntries(Object.entries(data).map(([key, text]) => [key, decode(text)]));
}

async function variableValue({ value, valueFrom = {} }: Variable, pod: string): Promise<string | undefined> {
  const { fieldRef, secretKeyRef } = valueFrom;
  if (secretKeyRef !== undefined) return (await dataOf('secrets', secretKeyRef.name))[secretKeyRef.key];
  if (fieldRef === undefined) return value;
  return {
    'metadata.name': pod,
    'status.hostIP': '127.0.0.1',
    "metadata.labels['topology.kubernetes.io/zone']": `zone-${Number(pod.at(-1)) % 3}`,
  }[fieldRef.fieldPath];
}

async function sourceOf(
  { configMap, name, persistentVolumeClaim, secret }: Volume,
  pod: string,
): Promise<string> {
  const own = `${pod}-${name}`;
  if (configMap !== undefined) return writeFolder(own, await dataOf('configmaps', configMap.name));
  if (secret !== undefined) return writeFolder(own, await dataOf('secrets', secret.secretName));
  return persistentVolumeClaim?.claimName ?? own;
}
