// The helpers of iterators keep the type of the records.
import type { Index, State } from "hollowcast";

declare const index: Index<{ price: number }>;
declare const state: State;

export const prices: number[] = index.range(1).take(3).map((item) => item.price).toArray();
export const kinds: string[] = state.changesSince(state, "Item").map((change) => change.kind).toArray();
// @ts-expect-error There is no such field.
index.find(1).map((item) => item.cost);
