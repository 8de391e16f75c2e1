/* The parts of `odradek serve` that run only in the container image, whose Dockerfile sets ODRADEK_IMAGE. */

import fs from 'node:fs';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { fileText } from '../../model/file_text.ts';
import type { Logger } from '../../model/ports.ts';
import type { OdradekNode } from '../../node/odradek_node.ts';
import { formatHttpAddress } from '../../settings/address.ts';
import type { ImageFiles } from '../../settings/container/image_context.ts';

/** docker/healthcheck.cjs reads this file. /dev/shm is writable in a read-only container. */
const HEALTH_FILE = '/dev/shm/odradek-health.json';

export const isInImage = (environment: NodeJS.ProcessEnv): boolean => environment['ODRADEK_IMAGE'] === '1';

export function imageFiles(): ImageFiles {
  const read = (path: string) => {
    try {
      return fileText(fs.readFileSync(path));
    } catch (error) {
      return new Failure(Errors.INVALID_CONFIG, (error as Error).message);
    }
  };
  const mounts = fs.readFileSync('/proc/self/mounts', 'utf8').split('\n');
  const points = mounts.flatMap(line => line.split(' ')[1]?.replaceAll('\\040', ' ') ?? []);
  return { mountPoints: new Set(points), exists: fs.existsSync, read };
}

/** Tells the image's health check and Testcontainers that the node has started. */
export function announceInImage({ broker, httpAddresses: [http] }: OdradekNode, logger: Logger): void {
  const { host, port } = http ?? broker.listeners[0]!;
  const protocol = http === undefined ? 'tcp' : formatHttpAddress(http).split(':')[0];
  try {
    // The first node of a container keeps the file: a later one may belong to `odradek drill`.
    fs.writeFileSync(HEALTH_FILE, JSON.stringify({ protocol, host, port }), { flag: 'wx' });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EEXIST') logger.warn(`The image's health check will fail: ${message}`);
  }
  // Testcontainers waits for these words.
  logger.info('Transitioning from RECOVERY to RUNNING');
}
