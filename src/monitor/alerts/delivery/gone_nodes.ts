import { AlertPipeline, type PipelineOptions } from '../alert_pipeline.ts';
import type { AlertStore } from '../state/alert_store.ts';

/** Resolves the alerts of nodes that were unregistered, which can't do it any more. Runs at the active controller. */
export class GoneNodes {
  readonly #store: AlertStore;
  readonly #sinks: PipelineOptions['sinks'];
  /** By node id, until the node's state is removed. */
  readonly #pipelines = new Map<string, AlertPipeline>();

  constructor(store: AlertStore, sinks: PipelineOptions['sinks']) {
    this.#store = store;
    this.#sinks = sinks;
  }

  /** @param step runs a pipeline without rules, which resolves all of its alerts */
  look(step: (pipeline: AlertPipeline) => void): void {
    const nodes = new Set(this.#store.goneNodes());
    for (const node of this.#pipelines.keys()) if (!nodes.has(node)) this.#pipelines.delete(node);
    for (const node of nodes) {
      const pipeline = this.#pipelines.get(node) ?? this.#load(node);
      step(pipeline);
      const { told, telling } = pipeline.memory;
      if (told.length + telling.length === 0) void this.#store.forgetMemory(node);
    }
  }

  #load(nodeId: string): AlertPipeline {
    const pipeline = new AlertPipeline({ source: `node ${nodeId}`, nodeId, sinks: this.#sinks });
    const memory = this.#store.memory(nodeId);
    if (memory !== undefined) pipeline.load(memory);
    this.#pipelines.set(nodeId, pipeline);
    return pipeline;
  }
}
