/* Parsers of settings that are more than a word or a number. `allowed` follows "it must be" in error messages. */

import {
  type HostPort,
  type HttpAddress,
  type ListenerAddress,
  parseHostPort,
  parseHttpAddress,
  parseListenerAddress,
  parseQuorumVoter,
  type QuorumVoter,
} from './address.ts';
import { splitList } from './setting.ts';

/** The security protocols of Kafka. */
export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number];

/** The throttled replicas of a topic; `*` for all. */
export type ThrottledReplicas = '*' | readonly { readonly partition: number; readonly brokerId: number }[];

function eachPart<T>(text: string, parse: (part: string) => T | undefined): readonly T[] | undefined {
  const values: T[] = [];
  for (const part of new Set(splitList(text))) {
    const value = parse(part);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return values;
}

/** The assignors of consumer groups, by the names that Kafka accepts for them. */
const CONSUMER_ASSIGNORS: ReadonlyMap<string, string> = new Map([
  ['uniform', 'uniform'],
  ['range', 'range'],
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
]);

export const consumerAssignors = {
  allowed: 'a list of uniform, range, separated by commas and not empty',
  parse(text: string): readonly string[] | undefined {
    const names = eachPart(text, part => CONSUMER_ASSIGNORS.get(part));
    return names?.length === 0 ? undefined : names && [...new Set(names)];
  },
};

export const listenerAddresses = {
  allowed: 'a list of NAME://host:port with ports up to 65535, separated by commas and not empty',
  parse(text: string): readonly ListenerAddress[] | undefined {
    const listeners = eachPart(text, parseListenerAddress);
    return listeners?.length === 0 ? undefined : listeners;
  },
};

export const listenerNames = {
  allowed: 'a list of listener names (letters, digits, . _ -), separated by commas and not empty',
  parse(text: string): readonly string[] | undefined {
    const names = eachPart(text, part => (/^[A-Za-z0-9._-]+$/.test(part) ? part : undefined));
    return names?.length === 0 ? undefined : names;
  },
};

export const quorumVoters = {
  allowed: 'a list of id@host:port, each id once, separated by commas',
  parse(text: string): readonly QuorumVoter[] | undefined {
    const voters = eachPart(text, parseQuorumVoter);
    return voters !== undefined && new Set(voters.map(voter => voter.nodeId)).size === voters.length
      ? voters
      : undefined;
  },
};

export const hostPorts = {
  allowed: 'a list of host:port, separated by commas',
  parse: (text: string): readonly HostPort[] | undefined => eachPart(text, parseHostPort),
};

/** Addresses of HTTP servers. Port 0 stands for any free port. */
export const httpAddresses = {
  allowed: 'a list of http://host:port or https://host:port, separated by commas',
  parse: (text: string): readonly HttpAddress[] | undefined => eachPart(text, parseHttpAddress),
};

export const httpUrls = {
  allowed: 'a list of http:// and https:// addresses, separated by commas',
  parse: (text: string): readonly string[] | undefined =>
    eachPart(text, part => (isHttpUrl(part) ? part : undefined)),
};

/** Addresses of an API. Others read them, so they have no login. */
export const apiUrls = {
  allowed: 'a list of http:// and https:// addresses without a user name and parameters, separated by commas',
  parse: (text: string): readonly string[] | undefined =>
    eachPart(text, part => (isHttpUrl(part) && !/[@?#]/.test(part) ? part.replace(/\/+$/, '') : undefined)),
};

/** Host names in lower case. A port is ignored. */
export const hostNames = {
  allowed: 'a list of host names without a scheme or wildcards, separated by commas',
  parse: (text: string): readonly string[] | undefined =>
    eachPart(text, part => /^([\w.-]+|\[[\da-f:.]+\])(:\d+)?$/.exec(part.toLowerCase())?.[1]),
};

/** The address of a web page. Without a scheme it gets `http://`. */
export const pageUrl = {
  allowed: 'an http:// or https:// address',
  parse(text: string): string | undefined {
    const trimmed = text.trim();
    const url = trimmed === '' || trimmed.includes('://') ? trimmed : `http://${trimmed}`;
    return url === '' || isHttpUrl(url) ? url : undefined;
  },
};

function isHttpUrl(text: string): boolean {
  return /^https?:\/\/[^\s/]+(\/\S*)?$/i.test(text) && URL.canParse(text);
}

export const mailAddresses = {
  allowed: 'a list of mail addresses, separated by commas',
  parse: (text: string): readonly string[] | undefined =>
    eachPart(text, part => (/^[^\s@<>]+@[^\s@<>]+$/.test(part) ? part : undefined)),
};

/** `name=value` pairs, with names that Prometheus allows. */
export const labelPairs = {
  allowed: 'a list of name=value with names of letters, digits and _, each once, separated by commas',
  parse(text: string): ReadonlyMap<string, string> | undefined {
    const labels = new Map<string, string>();
    for (const part of splitList(text)) {
      const match = /^([a-zA-Z_][a-zA-Z0-9_]*)\s*=\s*(.*)$/.exec(part);
      if (match === null || match[1]!.startsWith('__') || labels.has(match[1]!)) return undefined;
      labels.set(match[1]!, match[2]!);
    }
    return labels;
  },
};

/** `NAME:PROTOCOL` pairs; names in upper case. */
export const securityProtocolMap = {
  allowed: `a list of NAME:PROTOCOL with each name once and one of ${SECURITY_PROTOCOLS.join(', ')}`,
  parse(text: string): ReadonlyMap<string, SecurityProtocol> | undefined {
    const protocols = new Map<string, SecurityProtocol>();
    for (const part of splitList(text)) {
      const [name, protocol, more] = part.split(':');
      const known = SECURITY_PROTOCOLS.find(each => each === protocol?.trim().toUpperCase());
      const key = name?.trim().toUpperCase();
      if (!key || known === undefined || more !== undefined || protocols.has(key)) return undefined;
      protocols.set(key, known);
    }
    return protocols;
  },
};

/** `address:count` pairs. */
export const connectionBounds = {
  allowed: 'a list of address:count with counts of 0 or more, separated by commas',
  parse(text: string): ReadonlyMap<string, number> | undefined {
    const bounds = new Map<string, number>();
    for (const part of splitList(text)) {
      const match = /^\[?([0-9a-zA-Z\-%._:]+)\]?:(\d{1,9})$/.exec(part);
      if (match === null) return undefined;
      bounds.set(match[1]!, Number(match[2]));
    }
    return bounds;
  },
};

export const throttledReplicas = {
  allowed: '* or a list of partition:broker, separated by commas',
  parse(text: string): ThrottledReplicas | undefined {
    if (text.trim() === '*') return '*';
    return eachPart(text, part => {
      const match = /^(\d{1,9}):(\d{1,9})$/.exec(part);
      return match === null ? undefined : { partition: Number(match[1]), brokerId: Number(match[2]) };
    });
  },
};

/** Where a share group begins to read (KIP-932). */
export const offsetReset = {
  allowed: 'earliest, latest, or by_duration: with a duration such as PT1H',
  parse(text: string): string | undefined {
    const trimmed = text.trim();
    const duration = /^by_duration:P(?=[\dT])(\d+D)?(T(?=\d)(\d+H)?(\d+M)?(\d+(\.\d+)?S)?)?$/i;
    return trimmed === 'earliest' || trimmed === 'latest' || duration.test(trimmed) ? trimmed : undefined;
  },
};

/** Attributes by which a client-metrics subscription selects clients (KIP-714). */
const CLIENT_MATCHERS = new Set([
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
]);

export const clientMatchers = {
  allowed: `a list of name=pattern with a name of ${[...CLIENT_MATCHERS].join(', ')}`,
  parse: (text: string): readonly string[] | undefined =>
    eachPart(text, part => {
      const [name, pattern, more] = part.split('=');
      if (!CLIENT_MATCHERS.has(name!.trim()) || !pattern || more !== undefined) return undefined;
      return isPattern(pattern.trim()) ? part : undefined;
    }),
};

function isPattern(text: string): boolean {
  try {
    new RegExp(text);
    return true;
  } catch {
    return false;
  }
}

/** Kafka's only replica selector, which is built in. Other classes can't be loaded. */
const RACK_AWARE_SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

export const replicaSelector = {
  allowed: RACK_AWARE_SELECTOR,
  parse: (text: string): typeof RACK_AWARE_SELECTOR | undefined =>
    text.trim() === RACK_AWARE_SELECTOR ? RACK_AWARE_SELECTOR : undefined,
};

/** Kafka's authorizer, and the name that it had with ZooKeeper. Other classes can't be loaded. */
const AUTHORIZERS = [
  'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
] as const;

/** To ignore another authorizer would allow every request, so it is refused. */
export const authorizerClass = {
  allowed: `${AUTHORIZERS[0]}, or empty to allow every request`,
  parse: (text: string): '' | (typeof AUTHORIZERS)[number] | undefined =>
    text.trim() === '' ? '' : AUTHORIZERS.find(name => name === text.trim()),
};

export const principals = {
  allowed: 'a list of principals such as User:alice, separated by semicolons',
  parse(text: string): readonly string[] | undefined {
    const parts = text.split(';').map(part => part.trim());
    const names = parts.filter(part => part !== '');
    return names.every(name => /^[^:]+:./.test(name)) ? names : undefined;
  },
};
