/** Each role includes the rights of those before it. docs/operations/console.md has the table. */
export type Role = 'viewer' | 'operator' | 'admin';

/**
 * `GET /api/v1/me`: the user and role of the request. Works without a login. While `needsLogin` is true, all other
 * paths of `/api/v1` except `health` answer 401.
 */
export interface Me {
  /** Null without a login. */
  readonly user: string | null;
  /**
   * Null if a login is needed. A user of the cluster is `admin` with the right ALTER on the cluster, otherwise
   * `viewer`.
   */
  readonly role: Role | null;
  /** Users have to log in, and the request has no valid login. */
  readonly needsLogin: boolean;
  /** Whether users have to log in, so that they can log out. */
  readonly hasLogin: boolean;
  /**
   * The user is one of the cluster: ACLs decide instead of the role. A request without the right is answered with 403,
   * and the error names the right.
   */
  readonly hasAcls: boolean;
  /** The request may change nothing; `why` has the reason. */
  readonly readOnly: boolean;
  /** Why the request may change nothing, and what to do; null if it may. */
  readonly why: string | null;
  readonly node: {
    readonly id: number;
    readonly clusterId: string | null;
    readonly version: string;
    readonly commit: string;
  };
}

/**
 * `POST /api/v1/login` → {@link Me}, and the session in an HttpOnly cookie. 401 for a wrong name or password, 429 after
 * too many of them, with `retry-after` in seconds.
 */
export interface LoginRequest {
  readonly user: string;
  readonly password: string;
}

/** `POST /api/v1/logout` → 204. */
export type LogoutRequest = Record<string, never>;
