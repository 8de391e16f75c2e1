import type { Appended } from '../log/log_types.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import type { SequenceFit } from '../log/producers/producer_checks.ts';
import type { TransactionAppend, TransactionGuard } from '../log/producers/transaction_guards.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { BatchThread } from '../records/batch_thread.ts';
import { type SchemaRules, type Unverified, UnverifiedSchemasFailure } from '../records/check_schemas.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { LargeBatchFailure, type ValidationBudget } from '../records/validate_records.ts';

/** The schemas that the records of a topic may have. */
export interface SchemaGate {
  /** Those that are known without asking the registry. */
  rules(): SchemaRules;
  /** @returns the rules with the verdict on these schemas; a failure while there is none */
  verify(schemas: readonly Unverified[]): Promise<SchemaRules | Failure>;
}

export interface ProduceOptions extends TransactionAppend {
  /** -1 when all in-sync replicas must have the batch. */
  readonly requiredAcks: number;
  /** For a transactional batch: checks that the partition belongs to the transaction. */
  readonly verify?: (() => Verified | Promise<Verified>) | undefined;
  /** The log whose budget of open files the batch waits for. */
  readonly log?: Pick<PartitionLog, 'awaitFileBudget'> | undefined;
  /** How much may be validated on the event loop. {@link LargeBatchFailure} is returned for larger batches. */
  readonly budget?: ValidationBudget | undefined;
  /** The fits of a batch for which this client is asked to send a missing predecessor first. */
  readonly suspectFits?: readonly SequenceFit[] | undefined;
  readonly isChecked?: boolean | undefined;
  readonly gate?: SchemaGate | undefined;
  readonly schemas?: SchemaRules | undefined;
}

/** The gate forgets what it has verified when any schema is deleted, so one round may not be enough. */
const SCHEMA_ROUNDS = 3;

type Verified = TransactionGuard | 'open' | Failure;

interface ProduceQueueOptions {
  readonly append: (batch: RecordBatch, options: ProduceOptions) => Appended | Failure;
  /** Resolves when the leader's pause ends; undefined if it has none. */
  readonly pause: () => Promise<void> | undefined;
  /** Called once for each batch, before the next one has its turn. The failure is undefined if it was appended. */
  readonly answered: (batch: RecordBatch, failure: Failure | undefined) => void;
  readonly thread: BatchThread;
  /** Names and counts the failure of a gate. */
  readonly unverified: (failure: Failure) => Failure;
}

/**
 * Appends clients' batches to a partition in the order of their arrival. A batch is appended at once, unless an earlier
 * one still waits for its records to be validated on the {@link BatchThread}, or for their schemas to be verified, or too many files
 * wait for their fsync, or the leader pauses before a handover.
 * Waiting batches are part of requests, whose memory is limited.
 */
export class ProduceQueue {
  readonly #options: ProduceQueueOptions;
  /** The last waiting batch; undefined when none waits. */
  #last: Promise<unknown> | undefined;

  constructor(options: ProduceQueueOptions) {
    this.#options = options;
  }

  append(batch: RecordBatch, options: ProduceOptions): Appended | Failure | Promise<Appended | Failure> {
    const appended =
      this.#last === undefined
        ? this.#verify(batch, options)
        : this.#last.then(() => this.#verify(batch, options));
    return appended instanceof Promise ? this.#wait(batch, appended) : this.#answer(batch, appended);
  }

  #answer(batch: RecordBatch, result: Appended | Failure): Appended | Failure {
    this.#options.answered(batch, failed(result) ? result : undefined);
    return result;
  }

  #verify(batch: RecordBatch, options: ProduceOptions): Appended | Failure | Promise<Appended | Failure> {
    const verified = options.verify?.();
    if (verified === undefined) return this.#appendWithSchemas(batch, options);
    const { requiredAcks, suspectFits, budget, gate, log } = options;
    const proceed = (transaction: Verified) =>
      failed(transaction)
        ? transaction
        : this.#appendWithSchemas(batch, { requiredAcks, suspectFits, budget, gate, log, transaction });
    return verified instanceof Promise ? verified.then(proceed) : proceed(verified);
  }

  #appendWithSchemas(
    batch: RecordBatch,
    options: ProduceOptions,
  ): Appended | Failure | Promise<Appended | Failure> {
    const { requiredAcks, suspectFits, budget, gate, log, transaction } = options;
    if (gate === undefined) return this.#appendInTurn(batch, options);
    const attempt = (
      schemas: SchemaRules,
      roundsLeft: number,
    ): Appended | Failure | Promise<Appended | Failure> => {
      const verifyIfDue = (result: Appended | Failure) => {
        if (!(result instanceof UnverifiedSchemasFailure)) return result;
        if (roundsLeft === 0) return this.#options.unverified(result);
        return gate
          .verify(result.schemas)
          .then(rules => (failed(rules) ? this.#options.unverified(rules) : attempt(rules, roundsLeft - 1)));
      };
      const result = this.#appendInTurn(batch, {
        requiredAcks,
        suspectFits,
        budget,
        log,
        transaction,
        schemas,
      });
      return result instanceof Promise ? result.then(verifyIfDue) : verifyIfDue(result);
    };
    return attempt(gate.rules(), SCHEMA_ROUNDS);
  }

  #appendInTurn(
    batch: RecordBatch,
    options: ProduceOptions,
  ): Appended | Failure | Promise<Appended | Failure> {
    const turn = options.log?.awaitFileBudget();
    return turn === undefined
      ? this.#appendOrCheck(batch, options)
      : turn.then(() => this.#appendOrCheck(batch, options));
  }

  #appendOrCheck(
    batch: RecordBatch,
    options: ProduceOptions,
  ): Appended | Failure | Promise<Appended | Failure> {
    const pause = this.#pauseFor(options);
    if (pause !== undefined) return pause.then(() => this.#appendOrCheck(batch, options));
    const appended = this.#options.append(batch, options);
    return appended instanceof LargeBatchFailure ? this.#check(batch, options, appended) : appended;
  }

  /** A batch with acks=0 is not sent again after a refusal, so it has a better chance if it is appended. */
  #pauseFor({ requiredAcks }: ProduceOptions): Promise<void> | undefined {
    return requiredAcks === 0 ? undefined : this.#options.pause();
  }

  #wait(batch: RecordBatch, appended: Promise<Appended | Failure>): Promise<Appended | Failure> {
    const done = appended.then(result => {
      if (this.#last === done) this.#last = undefined;
      return this.#answer(batch, result);
    });
    this.#last = done;
    return done;
  }

  async #check(
    batch: RecordBatch,
    { budget: _, ...options }: ProduceOptions,
    { rules }: LargeBatchFailure,
  ): Promise<Appended | Failure> {
    const checked = await this.#options.thread.validate(batch, rules);
    if (failed(checked)) return checked;
    return await this.#appendInTurn(checked, { ...options, isChecked: true });
  }
}
