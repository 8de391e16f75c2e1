import { ConfigResourceType } from '../settings/config_resource.ts';
import { type ImportMark, importMarkIn } from '../settings/import_mark.ts';
import type { ConfigsImage } from './image/configs_image.ts';

/** The mark of a topic's last import, which may be over. */
export function lastImportOf(configs: ConfigsImage, topic: string): ImportMark | undefined {
  return importMarkIn(configs.of({ type: ConfigResourceType.TOPIC, name: topic }));
}

/** The mark of a topic that is being restored or mirrored; undefined if clients may write to it. */
export function importOf(configs: ConfigsImage, topic: string): ImportMark | undefined {
  const mark = lastImportOf(configs, topic);
  return mark?.state === 'sealed' ? undefined : mark;
}
