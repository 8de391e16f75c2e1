import { diffLines } from 'diff';
import { useState } from 'preact/hooks';
import type { Subject, SubjectVersion } from '../../../api/schemas.ts';
import { Badge } from '../../components/badge.tsx';
import { Field, Select } from '../../components/form.tsx';
import { Name } from '../../components/name.tsx';
import { Card, Figure, Loaded, Note } from '../../components/states.tsx';
import { prettyJson } from '../../format/pretty_json.ts';
import { PageHead } from '../../shell/page_head.tsx';
import { useResource } from '../../state/resource.ts';
import { linkTo } from '../../state/route.ts';

/** Texts that differ in more lines are shown as wholly replaced. */
const MAX_CHANGED_LINES = 2_000;

const pathOf = (name: string) => `schemas/${encodeURIComponent(name)}`;

export function SubjectPage({ name }: { readonly name: string }) {
  const subject = useResource<Subject>(pathOf(name), { everyMs: 5000 });
  return (
    <>
      <PageHead
        title={name}
        crumbs={<a href={linkTo(['schemas'])}>Schemas</a>}
        badges={subject.data?.isDeleted === true && <Badge tone="warn">soft-deleted</Badge>}
      />
      <Loaded of={subject} what="the subject">
        {data => <Versions subject={data} />}
      </Loaded>
    </>
  );
}

function Versions({ subject }: { readonly subject: Subject }) {
  const [chosen, choose] = useState<string>();
  const [base, setBase] = useState('');
  const number = chosen ?? String(subject.version);
  const path = `${pathOf(subject.name)}/versions`;
  const shown = useResource<SubjectVersion>(`${path}/${number}`);
  const other = useResource<SubjectVersion>(base === '' ? undefined : `${path}/${base}`);
  const choices = subject.versions
    .map(
      ({ id, isDeleted, version }) =>
        [String(version), `${version} (id ${id}${isDeleted ? ', soft-deleted' : ''})`] as const,
    )
    .reverse();
  return (
    <div class="stack">
      {subject.doubt !== null && <Note tone="warn">{subject.doubt}</Note>}
      <Card>
        <dl class="figures">
          <Figure name="Type">{subject.type}</Figure>
          <Figure name="Versions">{subject.versions.length}</Figure>
          <Figure name="Compatibility">{subject.compatibility}</Figure>
          <Figure name="Mode">{subject.mode}</Figure>
        </dl>
      </Card>
      <Card>
        <div class="stack">
          <div class="fields columns">
            <Field label="Version">
              {attributes => <Select {...attributes} value={number} choices={choices} onChoose={choose} />}
            </Field>
            <Field label="Compare with">
              {attributes => (
                <Select
                  {...attributes}
                  value={base}
                  choices={[['', 'nothing'], ...choices]}
                  onChoose={setBase}
                />
              )}
            </Field>
          </div>
          <Loaded of={shown} what="the version">
            {version =>
              base === '' ? (
                <Source version={version} before={version} />
              ) : (
                <Loaded of={other} what="the other version">
                  {before => <Source version={version} before={before} />}
                </Loaded>
              )
            }
          </Loaded>
        </div>
      </Card>
    </div>
  );
}

const indented = (json: string) =>
  prettyJson(json)
    .map(({ text }) => text)
    .join('');

function textOf({ contract, references, schema, type }: SubjectVersion): string {
  const parts = [
    type === 'PROTOBUF' ? schema.trimEnd() : indented(schema),
    ...references.map(({ name, subject, version }) => `Reference ${name}: version ${version} of ${subject}`),
    ...(contract === null ? [] : [indented(contract)]),
  ];
  return `${parts.join('\n\n')}\n`;
}

function Source({ before, version }: { readonly version: SubjectVersion; readonly before: SubjectVersion }) {
  const [from, to] = [textOf(before), textOf(version)];
  const changes = diffLines(from, to, { maxEditLength: MAX_CHANGED_LINES }) ?? [
    { value: from, added: false, removed: true },
    { value: to, added: true, removed: false },
  ];
  return (
    <>
      <pre class="schema-source">
        {changes.map(({ added, removed, value }, at) => {
          const Tag = added ? 'ins' : removed ? 'del' : 'span';
          const sign = added ? '+ ' : removed ? '- ' : '  ';
          return <Tag key={at}>{before === version ? value : value.replace(/^(?=[\s\S])/gm, sign)}</Tag>;
        })}
      </pre>
      {version.references.map(({ name, subject }) => (
        <a key={name} href={linkTo(['schemas', subject])}>
          <Name text={subject} />
        </a>
      ))}
    </>
  );
}
