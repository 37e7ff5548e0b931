import { DiscoError } from "../../../lib/errors.ts";
import type { Configuration, Server } from "./types.ts";

export const noServers: Configuration = Object.freeze({ servers: Object.freeze([]) });

/**
 * A change to the cluster's list of servers. Each change affects a single server, so that a quorum before the change
 * and a quorum after it always share a voter (Raft thesis §4.1).
 */
export type ConfigurationChange =
	| { readonly kind: "add-voter"; readonly id: string; readonly address: string }
	/** A server that is already a voter remains a voter. */
	| { readonly kind: "add-non-voter"; readonly id: string; readonly address: string }
	| { readonly kind: "demote-voter"; readonly id: string }
	| { readonly kind: "remove"; readonly id: string };

export function voters({ servers }: Configuration): Server[] {
	return servers.filter(({ voter }) => voter);
}

export function findServer({ servers }: Configuration, id: string): Server | undefined {
	return servers.find((server) => server.id === id);
}

export function isVoter(configuration: Configuration, id: string): boolean {
	return findServer(configuration, id)?.voter === true;
}

/** Returns the configuration after the change. Fails with `CONFIGURATION_INVALID`. */
export function applyConfigurationChange(configuration: Configuration, change: ConfigurationChange): Configuration {
	const next = { servers: applyChangeToServers(configuration.servers, change) };
	assertValidConfiguration(next);
	return next;
}

function applyChangeToServers(servers: readonly Server[], change: ConfigurationChange): Server[] {
	const others = servers.filter(({ id }) => id !== change.id);
	const existing = servers.find(({ id }) => id === change.id);

	switch (change.kind) {
		case "add-voter":
			return upsertServer(servers, { id: change.id, address: change.address, voter: true });
		case "add-non-voter":
			return upsertServer(servers, { id: change.id, address: change.address, voter: existing?.voter === true });
		case "demote-voter":
			return existing === undefined ? [...servers] : upsertServer(servers, { ...existing, voter: false });
		case "remove":
			return others;
	}
}

function upsertServer(servers: readonly Server[], server: Server): Server[] {
	const isListed = servers.some(({ id }) => id === server.id);
	return isListed ? servers.map((each) => (each.id === server.id ? server : each)) : [...servers, server];
}

/** Fails with `CONFIGURATION_INVALID` if an id or address is empty or used twice, or if there is no voter. */
export function assertValidConfiguration({ servers }: Configuration): void {
	for (const [at, { id, address }] of servers.entries()) {
		if (id === "" || address === "")
			throw invalidConfiguration(`server ${at + 1} has an empty ${id === "" ? "id" : "address"}`);
		if (servers.findIndex((each) => each.id === id) !== at)
			throw invalidConfiguration(`id ${JSON.stringify(id)} is used twice`);
		if (servers.findIndex((each) => each.address === address) !== at)
			throw invalidConfiguration(`address ${address} is used twice`);
	}
	if (!servers.some(({ voter }) => voter)) throw invalidConfiguration("no voter would remain");
}

function invalidConfiguration(reason: string): DiscoError {
	return new DiscoError("CONFIGURATION_INVALID", `cannot change the cluster's servers: ${reason}`);
}
