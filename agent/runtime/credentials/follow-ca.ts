import type { Clock, Timer } from "../../../lib/env/index.ts";
import { type StateStore, WatchSet } from "../../state/index.ts";

/** Consul's agents replace their certificates within a minute after the authority has changed. */
const graceMs = 3_600_000;

/**
 * Calls `accept` with the authority of a datacenter that was set up without `disco cluster init`, now and when it is created. Once the cluster has an
 * authority for its agents, that one counts instead, because every snapshot contains the key of the other one.
 */
export function followCa(
	{ store, clock }: { readonly store: StateStore; readonly clock: Clock },
	accept: (certificates: readonly string[]) => void,
): () => void {
	let end = () => {};
	let timer: Timer | undefined;
	function read(): void {
		const watchSet = new WatchSet();
		const { value } = store.authority(watchSet);
		if (store.enrollment.get(watchSet).value === undefined) accept(value === undefined ? [] : [value.certificate]);
		else timer ??= clock.after(graceMs, () => accept([]));
		end = watchSet.wait(read);
	}
	read();
	return () => {
		end();
		timer?.cancel();
	};
}
