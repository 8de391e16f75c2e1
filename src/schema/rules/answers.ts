import type { Answered, Asked, SchemaQuestions } from '../../registry/schema_judge.ts';
import { avroConflicts } from './avro_conflicts.ts';
import { avroForm } from './avro_form.ts';
import { jsonConflicts } from './json_conflicts.ts';
import { jsonForm } from './json_model.ts';
import { protoConflicts } from './proto_conflicts.ts';
import { protoDescriptor, protoForm } from './proto_form.ts';

const FORMS = { AVRO: avroForm, JSON: jsonForm, PROTOBUF: protoForm };
const CONFLICTS = { AVRO: avroConflicts, JSON: jsonConflicts, PROTOBUF: protoConflicts };

const ANSWERS: SchemaQuestions = {
  form: schema => FORMS[schema.type](schema),
  conflicts: comparison => [...new Set(CONFLICTS[comparison.reader.type](comparison))],
  descriptor: protoDescriptor,
};

/** Answers a question of the registry, without limits of time or memory. @throws {Error} if a schema is invalid */
export function answerOf<Name extends keyof SchemaQuestions>(name: Name, asked: Asked<Name>): Answered<Name> {
  return ANSWERS[name](asked as never) as Answered<Name>;
}
