/**
 * Measures what the timeline costs: the CPU time for each applied write, and the memory of a full list. It applies the
 * same commands with and without the timestamp that the timeline needs, in alternating runs. It only prints the
 * results.
 *
 *     node --expose-gc --import tsx bench/timeline.bench.ts            BENCH_ROUNDS=9
 */
import { createStateMachine, encodeCommand } from "../agent/fsm/index.ts";
import { StateStore, type WriteOrigin } from "../agent/state/index.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 9);
const writes = 40_000;
const nodes = 1_000;

/** Returns the command of a write. */
type Write = (number: number, origin: WriteOrigin | undefined) => Uint8Array;

const keyWrite =
	(keys: number): Write =>
	(number, origin) => {
		const value = Uint8Array.from([number, number >> 8, number >> 16]);
		const write = { operation: "set", key: `app/config/${number % keys}`, value, flags: 0n } as const;
		return encodeCommand({ kind: "kv", write, ...(origin === undefined ? {} : { origin }) });
	};

/** Changes the status of one check on each node in turn. */
const checkWrite: Write = (number, origin) => {
	const node = `node-${number % nodes}`;
	const status: "passing" | "critical" = Math.floor(number / nodes) % 2 === 0 ? "passing" : "critical";
	const check = {
		...{ checkId: "http", name: "GET /health", status, notes: "", output: `HTTP GET: ${status}`, type: "http" },
		...{
			serviceId: "",
			serviceName: "",
			serviceTags: [],
			interval: "10s",
			timeout: "",
			exposedPort: 0,
			definition: {},
		},
	} as const;
	const registration = {
		...{ node, id: "", address: "10.0.0.1", datacenter: "dc1", taggedAddresses: null, meta: null },
		...{ skipNodeUpdate: false, checks: [check] },
	};

	return encodeCommand({ kind: "register", registration, ...(origin === undefined ? {} : { origin }) });
};

function heapBytes(): number {
	globalThis.gc?.();
	return process.memoryUsage().heapUsed;
}

/** Returns the CPU time per write in microseconds, and the memory used by the state. */
function measure(write: Write, isTimed: boolean): { readonly writeUs: number; readonly memoryMb: number } {
	const commands = Array.from({ length: writes }, (_, number) =>
		write(number, isTimed ? { timeMs: 1.8e12 + number * 100, author: "" } : undefined),
	);
	const beforeBytes = heapBytes();
	const store = new StateStore({ wakeSlices: (slice) => void setImmediate(slice), hashSecret: String });
	const machine = createStateMachine(store);
	const before = process.cpuUsage();

	commands.forEach((command, number) => {
		machine.apply(number + 1, command);
	});

	const { user, system } = process.cpuUsage(before);
	const memoryMb = (heapBytes() - beforeBytes) / 1e6;
	if (store.counts().kv < 0) throw new Error("unreachable: keeps the state in use");

	return { writeUs: (user + system) / writes, memoryMb };
}

console.log(`node ${process.version}, ${rounds} rounds: median (min-max)\n`);
for (const [name, write] of [
	["different keys", keyWrite(writes)],
	["10 keys", keyWrite(10)],
	["checks", checkWrite],
] as const) {
	const [timed, plain] = [[] as ReturnType<typeof measure>[], [] as ReturnType<typeof measure>[]];
	for (let round = 0; round < rounds; round++) {
		plain.push(measure(write, false));
		timed.push(measure(write, true));
	}
	const added = timed.map(({ writeUs }, round) => writeUs - (plain[round]?.writeUs ?? 0));
	const memory = timed.map(({ memoryMb }, round) => memoryMb - (plain[round]?.memoryMb ?? 0));
	console.log(
		`${name}: ${formatSpread(spread(plain.map(({ writeUs }) => writeUs)))} us without, ${formatSpread(spread(added))} us more with the timeline; ${formatSpread(spread(memory))} MB`,
	);
}
