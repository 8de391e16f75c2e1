import { type Context, Hono } from 'hono';
import { findVersion } from '../../registry/lookups.ts';
import type { View } from '../../registry/registry.ts';
import { noSubject, RegistryError } from '../../registry/registry_error.ts';
import { type RegistryState, referredSubject } from '../../registry/registry_state.ts';
import { tidied } from '../../registry/schema_content.ts';
import { configOf, modeOf } from '../../registry/subject_settings.ts';
import type { Subject, SubjectRow, SubjectVersion } from '../api/schemas.ts';
import { refuseUnknownRights } from '../broker_rights.ts';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { listRequest, pageOf } from '../page_of.ts';
import { Refusal } from '../refusal.ts';
import { may } from '../registry/subject_rights.ts';
import { RequestFields } from '../request_fields.ts';

/** `/api/v1/schemas` */
export function schemaRoutes({ node }: ConsoleServices): Hono {
  const read = async (context: Context, answer: (view: View, subject: string) => object) => {
    const subject = context.req.param('subject');
    try {
      refuseUnknownRights(context, node.parts);
      if (subject !== undefined && !may(context, 'read', subject)) throw noSubject(subject);
      return context.json(await node.parts.registry.read(view => answer(view, subject ?? '')));
    } catch (error) {
      throw error instanceof RegistryError ? new Refusal(error.status as 400, error.message) : error;
    }
  };
  return new Hono()
    .get('/api/v1/schemas', needs('viewer', 'by resource'), context =>
      read(context, ({ state }) => {
        const request = listRequest(RequestFields.ofQuery(context));
        const names = state
          .subjects()
          .filter(name => name.toLowerCase().includes(request.filter) && may(context, 'list', name));
        const page = pageOf(names, request, { key: name => name, name: name => name });
        return { ...page, items: page.items.map(name => rowOf(state, name)) };
      }),
    )
    .get('/api/v1/schemas/:subject', needs('viewer', 'by resource'), context =>
      read(context, ({ doubt = null, state }, subject): Subject => {
        const versions = state
          .versionsOf(subject, true)
          .map(({ deleted, id, version }) => ({ version, id, isDeleted: deleted }));
        return { ...rowOf(state, subject), mode: modeOf(state, subject), versions, doubt };
      }),
    )
    .get('/api/v1/schemas/:subject/versions/:version', needs('viewer', 'by resource'), context =>
      read(context, ({ state }, subject): SubjectVersion => {
        const found = findVersion(state, subject, Number(context.req.param('version')), true);
        const { id, metadata, references, ruleSet, schema, schemaType: type, version } = found;
        return {
          version,
          id,
          type,
          schema,
          references: references.map(each => ({ ...each, subject: referredSubject(each, subject) })),
          contract: JSON.stringify(tidied({ metadata, ruleSet })) ?? null,
        };
      }),
    );
}

function rowOf(state: RegistryState, name: string): SubjectRow {
  const { deleted, id, schemaType, version } =
    state.versionsOf(name).at(-1) ?? findVersion(state, name, 'latest', true);
  return {
    name,
    type: schemaType,
    version,
    id,
    compatibility: configOf(state, name).compatibilityLevel!,
    isDeleted: deleted,
  };
}
