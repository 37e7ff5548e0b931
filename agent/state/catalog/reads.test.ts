import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { StateStore } from "../index.ts";
import { checkContent, registration, serviceContent } from "../testing/records.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

it("frees the cached results of a service that has lost its last instance", async () => {
	const store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
	const checks = [checkContent("c", { serviceId: "1" })];
	store.register(1, registration("n1", { service: serviceContent("Web", { id: "1" }), checks }));

	const read = () => [withoutPause(store.serviceInstances("Web")).value, store.serviceChecks("Web").value];
	const results = read().map((list) => new WeakRef(list));
	async function findKept(): Promise<readonly boolean[]> {
		// A weak reference keeps its target until the current task ends.
		await setImmediate();
		collectGarbage();
		return results.map((result) => result.deref() !== undefined);
	}

	expect(await findKept()).toEqual([true, true]);
	store.deregister(2, { node: "n1", serviceId: "1" });
	expect(await findKept()).toEqual([false, false]);
});
