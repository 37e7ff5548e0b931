import { expect, it } from "vitest";
import { type AdmissionRecord, StateStore } from "../state/index.ts";
import { removeLostServers } from "./lost-servers.ts";

function admission(nodeId: string, kind: "server" | "client"): AdmissionRecord {
	return {
		nodeId,
		node: `n-${nodeId}`,
		kind,
		keyHash: "",
		tokenId: "",
		accessorIds: [`token-${nodeId}`],
		admittedMs: 0,
		expiresMs: 0,
		isRemoved: false,
	};
}

/** Returns a store with the servers a, b and c, and the client d. */
function storeWithAgents(): StateStore {
	const store = new StateStore({ wakeSlices: () => undefined, hashSecret: String });
	for (const id of ["a", "b", "c", "d"]) {
		const change = {
			kind: "admit",
			admission: admission(id, id === "d" ? "client" : "server"),
			usedToken: "",
		} as const;
		store.enrollmentChange(1, change);
	}
	return store;
}

const removedOf = (store: StateStore) =>
	store.enrollment
		.admissions()
		.filter(({ isRemoved }) => isRemoved)
		.map(({ nodeId }) => nodeId);

it("removes the servers that an operator has declared lost, and no client", () => {
	const store = storeWithAgents();
	removeLostServers(store, 2, ["a"]);
	expect(removedOf(store)).toEqual(["b", "c"]);
});

it("removes no server if none of the listed remaining servers belongs to this cluster", () => {
	const store = storeWithAgents();
	removeLostServers(store, 2, ["x"]);
	expect(removedOf(store)).toEqual([]);
});
