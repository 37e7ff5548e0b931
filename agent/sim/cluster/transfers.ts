import { withoutPause } from "../../../lib/async/steps.ts";
import type { StateStore, TxnOperation } from "../../state/index.ts";
import { type AskedWorld, Client, write } from "./clients.ts";
import type { Guest } from "./guests.ts";

const dir = "transfers/";
const accounts = ["a", "b", "c", "d"].map((name) => dir + name);
const initialSum = 100;
/** An index that no record ever reaches. */
const neverIndex = 2 ** 40;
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
export function transfersGuest(world: AskedWorld, sabotage: TransferSabotage = {}): Guest {
	const stores = new Map<string, StateStore>();
	const judge = () => {
		for (const [id, store] of stores) {
			const { value } = withoutPause(store.kvList(dir));
			const sum = value.reduce((total, record) => total + amountOf(record.value), 0);
			if (value.length > 0 && sum !== accounts.length * initialSum)
				world.invariants.broken(`transactions: the sum at ${id} is ${sum}`);
		}
	};

	return {
		started({ server, store }) {
			sabotage.store?.(store);
			stores.set(server.id, store);
		},
		async work(ends) {
			const clients = Array.from({ length: clientCount }, (_, at) => new Client(world, `transfers${at}`));
			const run = async (client: Client) => {
				while (!ends()) {
					await world.sleep(world.between(50, 800));
					// If there is no response, the next attempt starts from the current balances.
					await transfer(client).catch(() => undefined);
					judge();
				}
			};

			await Promise.all(clients.map(run));
		},
		judge,
	};
}

async function transfer(client: Client): Promise<void> {
	const { world } = client;
	const from = world.pick(accounts);
	const to = world.pick(accounts.filter((each) => each !== from));
	const amount = world.between(1, 20);
	const isWrong = world.chance(0.3);

	const { value: records } = await client.ask((endpoints) => endpoints.kv.list(dir, reads));
	const adjust = (key: string, change: number, usesWrongIndex: boolean) => {
		const { value, modifyIndex } = records.find((record) => record.key === key) ?? { value: text(0), modifyIndex: 0 };
		return cas(key, amountOf(value) + change, usesWrongIndex ? neverIndex : modifyIndex);
	};
	const operations =
		records.length === 0
			? accounts.map((key) => cas(key, initialSum, 0))
			: [adjust(from, -amount, false), adjust(to, amount, isWrong)];

	const { errors } = await client.ask((endpoints) => endpoints.txn.run(operations, reads));
	world.trace(`${client.name} moves ${amount} from ${from} to ${to}: ${errors.length} errors`);
	if (isWrong && records.length > 0 && errors.length === 0)
		world.invariants.broken("transactions: a transaction with a wrong index succeeded");
}

function cas(key: string, amount: number, index: number): TxnOperation {
	return { kind: "kv", verb: "cas", key, value: text(amount), flags: 0n, index, session: "" };
}

function text(amount: number): Uint8Array {
	return new TextEncoder().encode(String(amount));
}

function amountOf(value: Uint8Array): number {
	return Number(new TextDecoder().decode(value));
}
