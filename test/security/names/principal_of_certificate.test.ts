import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeIdentity } from '../../../src/cli/secure/certificates.ts';
import { subjectOf } from '../../../src/security/names/distinguished_name.ts';
import {
  mapName,
  principalOfCertificate,
  wrongRule,
} from '../../../src/security/names/principal_of_certificate.ts';
import { type PrincipalRule, principalRules } from '../../../src/settings/principal_rules.ts';

function rulesOf(text: string): readonly PrincipalRule[] {
  const rules = principalRules.parse(text);
  assert.ok(rules !== undefined, text);
  return rules;
}

/** Writes rules as Kafka's tests do. */
function shown(text: string): string[] {
  return rulesOf(text).map(rule => {
    if (rule === 'DEFAULT') return rule;
    const letters = { lower: '/L', upper: '/U', kept: '' }[rule.letters];
    return `RULE:${rule.pattern}/${rule.replacement}${letters}`;
  });
}

test('valid rules', () => {
  const valid = [
    'DEFAULT',
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/',
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, DEFAULT',
    'RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L',
    'RULE:^cn=(.?),ou=(.?),dc=(.?),dc=(.?)$/$1@$2/U',
    'RULE:^CN=([^,ADEFLTU,]+)(,.*|$)/$1/',
    'RULE:^CN=([^,DEFAULT,]+)(,.*|$)/$1/',
  ];
  for (const text of valid) assert.equal(wrongRule(rulesOf(text)), undefined);
});

test('invalid rules', () => {
  const invalid = [
    'default',
    'DEFAUL',
    'DEFAULT/L',
    'DEFAULT/U',
    'RULE:CN=(.*?),OU=ServiceUsers.*/$1',
    'rule:^CN=(.*?),OU=ServiceUsers.*$/$1/',
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L/U',
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/L',
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/U',
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/LU',
  ];
  for (const text of invalid) assert.equal(principalRules.parse(text), undefined, text);
  assert.match(wrongRule(rulesOf('DEFAULT,RULE:a(/b/'))!, /^a\(: /);
});

test('rules are separated by commas outside of patterns', () => {
  const cases: [string, string[]][] = [
    ['', []],
    [',   , ,      , , ,   ', []],
    ['RULE:/.*/L', ['RULE:/.*/L']],
    ['  RULE:   /     / ,  DEFAULT  ', ['RULE:   /     ', 'DEFAULT']],
    ['  RULE:  /     /U   ,DEFAULT  ', ['RULE:  /     /U', 'DEFAULT']],
    [',,RULE://,,,DEFAULT,,', ['RULE:/', 'DEFAULT']],
    ['RULE:\\**\\/+/*/L,RULE:\\/*\\**/**/', ['RULE:\\**\\/+/*/L', 'RULE:\\/*\\**/**']],
    [
      'RULE:,RULE:,/,RULE:,\\//U,RULE:,/RULE:,/,RULE:,RULE:,/L,RULE:,/L,RULE:, DEFAULT, /DEFAULT/,DEFAULT',
      [
        'RULE:,RULE:,/,RULE:,\\//U',
        'RULE:,/RULE:,',
        'RULE:,RULE:,/L,RULE:,/L',
        'RULE:, DEFAULT, /DEFAULT',
        'DEFAULT',
      ],
    ],
  ];
  for (const [text, expected] of cases) assert.deepEqual(shown(text), expected, text);
});

test('the first rule that matches the whole name gives the user', () => {
  const rules = rulesOf(
    [
      'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L',
      'RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L',
      'RULE:^cn=(.*?),ou=(.*?),dc=(.*?),dc=(.*?)$/$1@$2/U',
      'RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U',
      'DEFAULT',
    ].join(', '),
  );
  assert.equal(mapName('CN=Duke,OU=ServiceUsers,O=Org,C=US', rules), 'duke');
  assert.equal(mapName('CN=Duke,OU=SME,O=mycp,L=Fulton,ST=MD,C=US', rules), 'duke@sme');
  assert.equal(mapName('cn=duke,ou=sme,dc=mycp,dc=com', rules), 'DUKE@SME');
  assert.equal(mapName('cN=duke,OU=JavaSoft,O=Sun Microsystems', rules), 'DUKE');
  assert.equal(mapName('OU=JavaSoft,O=Sun', rules), 'OU=JavaSoft,O=Sun');
  assert.equal(mapName('CN=a', rulesOf('RULE:a/b/,RULE:CN/b/')), undefined);
  assert.equal(mapName('CN=a', []), undefined);
});

test('references to groups in the replacement', () => {
  const map = (rule: string) => mapName('CN=Tkac\\, Adam,OU=ITZ', rulesOf(rule));
  assert.equal(map('RULE:^CN=((\\\\, *|\\w)+)(,.*|$)/$1/,DEFAULT'), 'Tkac\\, Adam');
  assert.equal(map('RULE:^CN=(.).*$/$0 $1 $12 $2 \\$1/'), 'CN=Tkac\\, Adam,OU=ITZ T T2 $2 $1');
  assert.equal(map('RULE:CN=(.*?),OU=(.*?)/$1:$2;/'), 'Tkac\\, Adam:;ITZ');
});

test('the principal of a client', () => {
  const { certificate } = makeIdentity({ name: 'Alice', days: 1, nowMs: Date.now(), hosts: [] });
  const subject = subjectOf(certificate)!;
  assert.equal(principalOfCertificate(subject, ['DEFAULT']), 'User:CN=Alice');
  assert.equal(principalOfCertificate(subject, rulesOf('RULE:^CN=(.*)$/$1/L')), 'User:alice');
  assert.equal(principalOfCertificate(subject, rulesOf('RULE:^OU=(.*)$/$1/L')), undefined);
  assert.equal(subjectOf(certificate.subarray(5)), undefined);
});
