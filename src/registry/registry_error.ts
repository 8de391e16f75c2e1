/** The codes of Confluent's API. Their first three digits are the status of the response. */
export const Codes = {
  badRequest: 400,
  noLogin: 401,
  forbidden: 40301,
  noRoute: 404,
  noSubject: 40401,
  noVersion: 40402,
  noSchema: 40403,
  subjectDeleted: 40404,
  subjectNotDeleted: 40405,
  versionDeleted: 40406,
  versionNotDeleted: 40407,
  noConfig: 40408,
  noMode: 40409,
  incompatible: 409,
  invalidRequest: 422,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenced: 42206,
  otherId: 42207,
  invalidSubject: 42208,
  tooLarge: 42209,
  contextNotEmpty: 42211,
  storeFailed: 50001,
  timeout: 50002,
  /** Clients try again after a 503, but not all do after a 500. */
  unavailable: 50301,
  /** A mirror may still bring what was asked for. The registry answers for all else. */
  notCopied: 50302,
} as const;

/** The refusal of a request. It travels as an exception from the registry to its routes. */
export class RegistryError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return Number(String(this.code).slice(0, 3));
  }
}

export const noSubject = (subject: string) =>
  new RegistryError(Codes.noSubject, `Subject '${subject}' not found.`);
export const noVersion = (version: number | string) =>
  new RegistryError(Codes.noVersion, `Version ${version} not found.`);
