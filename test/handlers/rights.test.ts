import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { rightsDocument } from '../../src/handlers/authorization/rights_document.ts';
import { API_TABLE } from '../../src/node/features/all_features.ts';
import { denialOf, type RequiredRight } from '../../src/security/rights.ts';

/*
 * The rights that Kafka's broker and controller check, by API key. `each` is checked for every resource that the
 * request names, `some` only for some requests. The number is the error code for a client without the right.
 */
const CLUSTER_ACTION = ['CLUSTER_ACTION Cluster: 31'];
const ALTER_CLUSTER = ['ALTER Cluster: 31'];
const DESCRIBE_CLUSTER = ['DESCRIBE Cluster: 31'];
const READ_GROUP = ['READ Group: 30'];
const DESCRIBE_TOPICS = ['some each DESCRIBE Topic: 29', 'some each DESCRIBE Topic: left out'];
const CLUSTER_OPERATIONS = 'some DESCRIBE Cluster: left out';
const ALTER_CONFIGS = [
  'some each ALTER_CONFIGS Topic: 29',
  'some each ALTER_CONFIGS Group: 30',
  'some each ALTER_CONFIGS Cluster: 31',
];

const KAFKA_CHECKS: Readonly<Record<number, readonly string[]>> = {
  0: ['some WRITE TransactionalId: 53', 'each WRITE Topic: 29'],
  1: ['some each READ Topic: 29', 'some CLUSTER_ACTION Cluster: 29', 'some CLUSTER_ACTION Cluster: 31'],
  2: ['each DESCRIBE Topic: 29'],
  3: [...DESCRIBE_TOPICS, 'some each CREATE Topic or CREATE Cluster: 29', CLUSTER_OPERATIONS],
  8: ['READ Group: 30', 'each READ Topic: 29'],
  9: ['each DESCRIBE Group: 30', ...DESCRIBE_TOPICS],
  10: [
    'some each DESCRIBE Group: 30',
    'some each DESCRIBE TransactionalId: 53',
    'some CLUSTER_ACTION Cluster: 31',
  ],
  11: READ_GROUP,
  12: READ_GROUP,
  13: READ_GROUP,
  14: READ_GROUP,
  15: ['each DESCRIBE Group: 30'],
  16: ['each DESCRIBE Group or DESCRIBE Cluster: left out'],
  17: [],
  18: [],
  19: ['each CREATE Topic or CREATE Cluster: 29', 'some each DESCRIBE_CONFIGS Topic: 29'],
  20: ['each DELETE Topic or DELETE Cluster: 29', 'some each DESCRIBE Topic: 29'],
  21: ['each DELETE Topic: 29'],
  22: ['some WRITE TransactionalId: 53', 'some IDEMPOTENT_WRITE Cluster or WRITE any Topic: 31'],
  23: ['each DESCRIBE Topic or CLUSTER_ACTION Cluster: 29'],
  24: ['some WRITE TransactionalId: 53', 'some each WRITE Topic: 29', 'some CLUSTER_ACTION Cluster: 31'],
  25: ['WRITE TransactionalId: 53', 'READ Group: 30'],
  26: ['WRITE TransactionalId: 53'],
  27: ['CLUSTER_ACTION Cluster or ALTER Cluster: 31'],
  28: ['WRITE TransactionalId: 53', 'READ Group: 30', 'each READ Topic: 29'],
  29: DESCRIBE_CLUSTER,
  30: ALTER_CLUSTER,
  31: ALTER_CLUSTER,
  32: [
    'some each DESCRIBE_CONFIGS Topic: 29',
    'some each DESCRIBE_CONFIGS Group: 30',
    'some each DESCRIBE_CONFIGS Cluster: 31',
  ],
  33: ALTER_CONFIGS,
  34: ALTER_CLUSTER,
  35: DESCRIBE_CLUSTER,
  36: [],
  37: ['each ALTER Topic: 29'],
  38: ['some CREATE_TOKENS User: 65'],
  39: [],
  40: [],
  41: ['some each DESCRIBE DelegationToken or DESCRIBE_TOKENS User: left out'],
  42: ['each DELETE Group: 30'],
  43: ALTER_CLUSTER,
  44: ALTER_CONFIGS,
  45: ALTER_CLUSTER,
  46: DESCRIBE_CLUSTER,
  47: ['DELETE Group: 30', 'each READ Topic: 29'],
  48: ['DESCRIBE_CONFIGS Cluster: 31'],
  49: ['ALTER_CONFIGS Cluster: 31'],
  50: DESCRIBE_CLUSTER,
  51: ALTER_CLUSTER,
  52: CLUSTER_ACTION,
  53: CLUSTER_ACTION,
  54: CLUSTER_ACTION,
  55: DESCRIBE_CLUSTER,
  56: CLUSTER_ACTION,
  57: ALTER_CLUSTER,
  58: CLUSTER_ACTION,
  59: CLUSTER_ACTION,
  60: ['some ALTER Cluster: 31', CLUSTER_OPERATIONS],
  61: ['each READ Topic: 29'],
  62: CLUSTER_ACTION,
  63: CLUSTER_ACTION,
  64: ALTER_CLUSTER,
  65: ['each DESCRIBE TransactionalId: 53', 'some each DESCRIBE Topic: left out'],
  66: ['each DESCRIBE TransactionalId: left out'],
  67: CLUSTER_ACTION,
  68: ['READ Group: 30', 'each DESCRIBE Topic: 29'],
  69: ['each DESCRIBE Group: 30', 'some each DESCRIBE Topic: 29'],
  70: CLUSTER_ACTION,
  73: CLUSTER_ACTION,
  74: ['DESCRIBE_CONFIGS Cluster: 31'],
  75: DESCRIBE_TOPICS,
  76: ['READ Group: 30', 'each DESCRIBE Topic: 29'],
  77: ['each DESCRIBE Group: 30', 'some each DESCRIBE Topic: 29'],
  78: ['READ Group: 30', 'each READ Topic: 29'],
  79: ['READ Group: 30', 'each READ Topic: 29'],
  80: ALTER_CLUSTER,
  81: ALTER_CLUSTER,
  82: CLUSTER_ACTION,
  83: CLUSTER_ACTION,
  84: CLUSTER_ACTION,
  85: CLUSTER_ACTION,
  86: CLUSTER_ACTION,
  87: CLUSTER_ACTION,
  90: ['each DESCRIBE Group: 30', ...DESCRIBE_TOPICS],
  91: ['READ Group: 30', 'each READ Topic: 29'],
  92: ['DELETE Group: 30', 'each READ Topic: 29'],
  88: [
    'READ Group: 30',
    'some each DESCRIBE Topic: 29',
    'some each CREATE Topic or CREATE Cluster: left out',
  ],
  89: ['each DESCRIBE Group: 30', 'some each DESCRIBE Topic: 29'],
  94: ALTER_CLUSTER,
};

function checkText(required: RequiredRight): string {
  const { right, or, each } = required;
  const scope = `${required.for === undefined ? '' : 'some '}${each === true ? 'each ' : ''}`;
  return `${scope}${right}${or === undefined ? '' : ` or ${or}`}: ${denialOf(required)}`;
}

test('every API that this node serves declares the rights that Kafka checks', () => {
  const declared = API_TABLE.map(({ api, rights }) => [api.key, rights.map(checkText)]);
  assert.deepEqual(Object.fromEntries(declared), KAFKA_CHECKS);
});

test('docs/reference/acls.md is up to date', () => {
  const written = fs.readFileSync('docs/reference/acls.md', 'utf8');
  assert.equal(written, rightsDocument(API_TABLE), 'write it anew with npm run docs -- rights');
});
