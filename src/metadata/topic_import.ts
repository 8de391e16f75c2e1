import { ConfigResourceType } from '../settings/config_resource.ts';
import { type ImportStatus, importStatusIn } from '../settings/import_status.ts';
import type { ConfigsImage } from './image/configs_image.ts';

/** The status of a topic's last import, which may be over. */
export function lastImportOf(configs: ConfigsImage, topic: string): ImportStatus | undefined {
  return importStatusIn(configs.of({ type: ConfigResourceType.TOPIC, name: topic }));
}

/** The status of a topic that is being restored or mirrored; undefined if clients may write to it. */
export function importOf(configs: ConfigsImage, topic: string): ImportStatus | undefined {
  const status = lastImportOf(configs, topic);
  return status?.state === 'sealed' ? undefined : status;
}
