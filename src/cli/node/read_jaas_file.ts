import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { fileText } from '../../model/file_text.ts';
import { GENERATED_JAAS_FILE } from '../../settings/container/image_paths.ts';
import { type JaasFile, jaasFileIn } from '../../settings/jaas_file.ts';
import { javaProperties } from '../../settings/java_properties.ts';
import { isInImage } from './in_image.ts';

/** Kafka's users often have the users of SASL in a file that is named in `KAFKA_OPTS`. */
export function readJaasFile(
  environment: NodeJS.ProcessEnv,
  mounted?: string,
): JaasFile | undefined | Failure {
  const named = jaasFileIn(environment['KAFKA_OPTS'] ?? '');
  const isGenerated = (file: string) =>
    isInImage(environment) && GENERATED_JAAS_FILE.test(file) && !fs.existsSync(file);
  const name = named === undefined || isGenerated(named) ? mounted : named;
  if (name === undefined) return undefined;
  try {
    return { name, text: fileText(fs.readFileSync(name)), properties: systemProperties(environment) };
  } catch (error) {
    const which = name === mounted ? name : 'that KAFKA_OPTS names';
    return new Failure(
      Errors.INVALID_CONFIG,
      `Cannot read the JAAS file ${which}: ${(error as Error).message}`,
    );
  }
}

/** The system properties for JAAS files: those that Java predefines for paths, and those that the user has set. */
function systemProperties(environment: NodeJS.ProcessEnv): ReadonlyMap<string, string> {
  const home = environment['HOME'] ?? environment['USERPROFILE'];
  return new Map([
    ['file.separator', path.sep],
    ['user.dir', process.cwd()],
    ...(home === undefined ? [] : [['user.home', home] as const]),
    ...javaProperties(environment),
  ]);
}
