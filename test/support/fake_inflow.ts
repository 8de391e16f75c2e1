import type { Inflow } from '../../src/model/ports.ts';

/** Records the hold of a connection. */
export class FakeInflow implements Inflow {
  /** 0 without a hold. */
  heldBytes = 0;
  silentMs = () => 0;

  hold(bytes: number): void {
    this.heldBytes = bytes;
  }

  release(): boolean {
    const wasHeld = this.heldBytes > 0;
    this.heldBytes = 0;
    return wasHeld;
  }
}
