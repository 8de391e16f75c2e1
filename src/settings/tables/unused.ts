/* Reasons why settings of Kafka have no effect in Odradek. Each follows "no effect here: SETTING: " in a warning. */

export const FIXED_FOR_METADATA = 'the metadata log uses a fixed value';
export const NO_APPEND_LINGER =
  'records are written at once, and those that arrive during an fsync share the next one';
export const NO_ASSERTIONS = 'a node gets its tokens with a client id and a secret';
export const NO_BUFFERS = 'the operating system sizes the socket buffers';
export const NO_BUFFER_CACHE = 'buffers are not kept between writes';
export const NO_CLEANER_SWITCH = 'compaction is always on';
export const NO_COMMON_TIMEOUT = 'each kind of request to another node has its own time limit';
export const NO_DECOMPRESSED_BOUND = 'the decompressed size of a batch has a fixed limit';
export const NO_EARLY =
  'only controller listeners answer before the ACLs are loaded, since the ACLs are loaded through them';
export const NO_FAILURE_TIMEOUT =
  'a broker that can not reach the controller is fenced, and other brokers lead its partitions';
export const NO_JAVA_TLS = 'TLS is that of OpenSSL, and not of Java';
export const NO_KERBEROS = 'Kerberos is not supported';
export const NO_LOGIN_TIMES = 'authentication between nodes has fixed timeouts';
export const NO_LZ4_LEVELS = 'lz4 has one compression level';
export const NO_MOVE_SAMPLES = 'the rate of moves between log directories is not computed from samples';
export const NO_OFFLOAD =
  'assignments are computed in a few milliseconds, with the heartbeat that needs them';
export const NO_PLUGINS = 'Java classes can not be loaded';
export const NO_PREALLOCATE = 'files grow as they are written';
export const NO_PURGATORY = 'a waiting request is removed as soon as it is complete';
export const NO_REGISTRATION_TIMEOUT =
  'a broker that can not register logs it and keeps trying, because its controllers may start later';
export const NO_REQUEST_QUEUE = 'requests start as soon as they are read, without a queue';
export const NO_SAMPLES = 'metrics are not computed from samples';
export const NO_SAMPLING = 'the controller does not log slow events';
export const NO_SCOPES = 'the permissions of clients do not depend on the scopes of their tokens';
export const NO_START_LIMIT = 'the start has no time limit';
export const NO_TELEMETRY = 'client metrics are not collected';
export const NO_THREADS = 'a broker runs in one event loop, without thread pools';
export const BUILT_IN_TIER = 'tiered storage is built in, and does not need it';
export const NO_TWO_PHASE = 'two-phase commit is not supported';
export const NO_UNSTABLE = 'unstable versions are never offered';
export const NO_WARMUPS = 'warm-up tasks are never assigned';
export const ONE_ASSIGNOR = 'share groups have one assignor';
export const ONE_STREAMS_ASSIGNOR = 'streams groups have one assignor, sticky';
