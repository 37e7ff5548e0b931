import { withoutPause } from "../../../lib/async/steps.ts";
import type { StateStore, TxnOperation } from "../../state/index.ts";
import { Client, type ClientWorld, write } from "./clients.ts";
import type { Workload } from "./workloads.ts";

const dir = "transfers/";
const accounts = ["a", "b", "c", "d"].map((name) => dir + name);
const initialBalance = 100;
/** An index that no record ever reaches, so a check-and-set with it always fails. */
const unreachableIndex = 2 ** 40;
const clientCount = 2;
const reads = { ...write, consistency: "consistent", minIndex: 0, maxWaitMs: 0 } as const;

/** Bugs that a test can plant in transactions, to check that the simulation finds them. */
export interface TransferSabotage {
	/** Patches the state store of each server. */
	readonly store?: (store: StateStore) => void;
}

/**
 * Creates a workload that moves amounts between keys in transactions, some of which fail at their last operation. The
 * total must stay the same on every server at all times.
 */
export function transfersWorkload(world: ClientWorld, sabotage: TransferSabotage = {}): Workload {
	const stores = new Map<string, StateStore>();
	const checkTotals = () => {
		for (const [id, store] of stores) {
			const { value } = withoutPause(store.kvList(dir));
			const sum = value.reduce((total, record) => total + decodeAmount(record.value), 0);
			if (value.length > 0 && sum !== accounts.length * initialBalance)
				world.invariants.reportViolation(`transactions: the sum at ${id} is ${sum}`);
		}
	};

	return {
		onServerStarted({ server, store }) {
			sabotage.store?.(store);
			stores.set(server.id, store);
		},
		async work(shouldStop) {
			const clients = Array.from({ length: clientCount }, (_, index) => new Client(world, `transfers${index}`));
			const run = async (client: Client) => {
				while (!shouldStop()) {
					await world.sleep(world.between(50, 800));
					// If there is no response, the next attempt starts from the current balances.
					await transfer(client).catch(() => undefined);
					checkTotals();
				}
			};

			await Promise.all(clients.map(run));
		},
		verify: checkTotals,
	};
}

/** Moves a random amount between two accounts in one transaction, or creates the accounts if they do not exist yet. */
async function transfer(client: Client): Promise<void> {
	const { world } = client;
	const from = world.pick(accounts);
	const to = world.pick(accounts.filter((each) => each !== from));
	const amount = world.between(1, 20);
	const shouldFail = world.chance(0.3);

	const { value: records } = await client.send((endpoints) => endpoints.kv.list(dir, reads));
	const adjust = (key: string, change: number, usesWrongIndex: boolean) => {
		const { value, modifyIndex } = records.find((record) => record.key === key) ?? {
			value: encodeAmount(0),
			modifyIndex: 0,
		};
		return casOperation(key, decodeAmount(value) + change, usesWrongIndex ? unreachableIndex : modifyIndex);
	};
	const operations =
		records.length === 0
			? accounts.map((key) => casOperation(key, initialBalance, 0))
			: [adjust(from, -amount, /* usesWrongIndex */ false), adjust(to, amount, shouldFail)];

	const { errors } = await client.send((endpoints) => endpoints.txn.run(operations, reads));
	world.trace(`${client.name} moves ${amount} from ${from} to ${to}: ${errors.length} errors`);
	if (shouldFail && records.length > 0 && errors.length === 0)
		world.invariants.reportViolation("transactions: a transaction with a wrong index succeeded");
}

function casOperation(key: string, amount: number, index: number): TxnOperation {
	return { kind: "kv", verb: "cas", key, value: encodeAmount(amount), flags: 0n, index, session: "" };
}

function encodeAmount(amount: number): Uint8Array {
	return new TextEncoder().encode(String(amount));
}

function decodeAmount(value: Uint8Array): number {
	return Number(new TextDecoder().decode(value));
}
