import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonToRecord } from '../../src/cli/records/json_record.ts';
import { failed } from '../../src/model/failure.ts';

const OPTIONS = {
  topic: 'events',
  key: Buffer.from('all'),
  keyDelimiter: undefined,
  delimiter: Buffer.from('\n'),
  partition: undefined,
  headers: [],
  timestamp: undefined,
  areEmptyNull: false,
};

const parse = (line: string | Buffer) => jsonToRecord(Buffer.from(line), OPTIONS);

const TAKEN: readonly (readonly [line: string, expected: Record<string, unknown>])[] = [
  ['{"value":"v"}', { key: 'all', value: 'v' }],
  ['{"key":null,"value":null}\r', { key: null, value: null }],
  ['\uFEFF{"key":"k","value":""}', { key: 'k', value: '' }],
  ['{"value":{"n": 0.1234567890123456789}}', { key: 'all', value: '{"n":0.1234567890123456789}' }],
  ['{"value":{"n":[1,2.5]},"key":7}', { key: '7', value: '{"n":[1,2.5]}' }],
  ['{"value":"/w==","valueEncoding":"base64","timestamp":-1}', { key: 'all', value: '\xff' }],
  [
    '{"topic":"old","partition":3,"offset":9,"timestamp":17,"key":"k","value":"v","headers":[{"key":"h","value":null}]}',
    { key: 'k', value: 'v', timestamp: 17n, headers: [['h', null]] },
  ],
  [
    '{"topic":"old","partition":0,"offset":9,"tstype":"create","ts":17,"broker":1,"headers":["a","1","a",null],"key":"k","payload":"v"}',
    {
      key: 'k',
      value: 'v',
      timestamp: 17n,
      headers: [
        ['a', '1'],
        ['a', null],
      ],
    },
  ],
];

test('records in the format of consume and of kcat are accepted', () => {
  const text = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString('latin1');
  for (const [line, expected] of TAKEN) {
    const record = parse(line);
    assert.ok(record !== undefined && !failed(record), `${line}: ${record}`);
    const { topic, key, value, headers = [], ...rest } = record;
    const shown = headers.map(header => [header.key, text(header.value)]);
    assert.deepEqual(
      { topic, key: text(key), value: text(value), headers: shown, ...rest },
      { topic: 'events', headers: [], ...expected },
      line,
    );
  }
});

test('a blank line is skipped', () => {
  for (const line of ['', ' ', '\r', '\uFEFF']) assert.equal(parse(line), undefined);
});

const REFUSED: readonly (readonly [line: string | Buffer, text: RegExp])[] = [
  ['{"a":1}', /no field "a"/],
  ['{"value":"v","Key":"k"}', /no field "Key", but "key"/],
  ['{“value”:“v”}', /has the quote “, which word processors write/],
  ['{"value":"“v”"', /not valid JSON/],
  ['{}', /no "value"/],
  ['{"key":"k"}', /no "value"/],
  ['{"value":"v","payload":"w"}', /both "value" and "payload"/],
  ['[1]', /not a JSON object/],
  ['null', /not a JSON object/],
  ['"text"', /not a JSON object/],
  ['{"value":', /not valid JSON/],
  [Buffer.from([0xff, 0xfe, 0x7b, 0]), /not valid UTF-8/],
  ['{"value":12345678901234567890}', /rounded: write the value as text/],
  ['{"value":"%","valueEncoding":"base64"}', /"value" is not valid base64/],
  ['{"value":1,"valueEncoding":"base64"}', /"value" is not valid base64/],
  ['{"value":"ff","valueEncoding":"hex"}', /must be "base64"/],
  [
    '{"value":"v","timestamp":"yesterday"}',
    /"timestamp" is "yesterday", but must be a whole number of milliseconds/,
  ],
  ['{"value":"v","timestamp":1.5}', /"timestamp" is .*, but must be/],
  ['{"value":"v","timestamp":null}', /"timestamp" is .*, but must be/],
  ['{"value":"v","partition":-1}', /"partition" is -1, but must be a whole number/],
  ['{"value":"v","headers":{"a":"1"}}', /"headers" must be a list/],
  ['{"value":"v","headers":["a"]}', /"headers" must be a list/],
  ['{"value":"v","headers":[{"name":"a","key":"b","value":"1"}]}', /"headers" must be a list/],
  ['{"value":"v","headers":[{"key":"a"}]}', /"headers" must be a list/],
];

for (const [line, text] of REFUSED) {
  test(`refused: ${line}`, () => {
    const refusal = parse(line);
    assert.ok(failed(refusal), 'the line was accepted');
    assert.match(refusal.message, text);
  });
}

test('a record goes to the partition of its line only with --keep-partitions', () => {
  const partitionOf = (line: string, keepsPartitions: boolean) => {
    const record = jsonToRecord(Buffer.from(line), { ...OPTIONS, partition: undefined, keepsPartitions })!;
    return 'message' in record ? record.message : record.partition;
  };
  assert.equal(partitionOf('{"partition":3,"value":"a"}', false), undefined);
  assert.equal(partitionOf('{"partition":3,"value":"a"}', true), 3);
  assert.equal(partitionOf('{"partition":0,"value":"a"}', true), 0);
  assert.match(String(partitionOf('{"value":"a"}', true)), /no "partition"/);
});

test('fractions in headers keep their digits', () => {
  const exact = '0.1234567890123456789';
  for (const headers of [
    `[{"key":"a","value":${exact}},{"key":"b","value":"x"},{"key":"c","value":{"n": 1e-400}}]`,
    `["a", ${exact}, "b", "x", "c", {"n": 1e-400}]`,
  ]) {
    const record = parse(`{"value":"v","headers":${headers}}`);
    assert.ok(record !== undefined && !failed(record));
    assert.deepEqual(
      record.headers?.map(({ value }) => String(value)),
      [exact, 'x', '{"n":1e-400}'],
    );
  }
});
