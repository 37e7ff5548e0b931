import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { ParsedFlags } from "../../../lib/options/flags.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../../command.ts";
import { catchFatalSignals } from "../../signals.ts";
import { type Change, planReplacement, requireReplaceable } from "./container-options.ts";
import { EdgeEngine } from "./engine.ts";
import { runsInEdge } from "./image.ts";
import { replaceContainer } from "./replace.ts";

const flags = {
	container: { kind: "string", usage: "Name of the disco-edge container (default: disco)", placeholder: "name" },
	drain: { kind: "duration", usage: "Time for the old container's requests and TCP connections to end (default: 30s)" },
} as const;

const drainMsDefault = 30_000;

export const edgeSet = simpleCommand({
	usage: "[options] NAME[=VALUE]...",
	about: `Change variables of disco-edge, and keep its other options. NAME= removes a value. A NAME alone takes its value from your environment,
which keeps a secret out of the process list. After a failure, the previous settings keep serving.`,
	examples: ["disco edge set DISCO_ACCESS_LOG=true", "disco edge set DISCO_DNS_PROVIDER=cloudflare CF_DNS_API_TOKEN"],
	flags,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, Number.POSITIVE_INFINITY, "NAME=VALUE");
		return applyChange({ variables: parseVariables(rest, io.env) }, values, io);
	},
});

export const edgeUpgrade = simpleCommand({
	usage: "[options] [IMAGE]",
	about: `Run disco-edge from IMAGE, or from the image that now has its image's name. It keeps its options, and gets NET_ADMIN for leases unless
DISCO_LEASES is false. After a failure, the previous version keeps serving.`,
	examples: ["disco edge upgrade", "disco edge upgrade disco-edge:previous"],
	flags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one IMAGE");
		return applyChange({ image: rest[0] }, values, io);
	},
});

/** Parses words such as `NAME=VALUE`. No error quotes a word, because it may be a secret. Error: `ARGUMENT_INVALID`. */
export function parseVariables(words: readonly string[], env: CommandIo["env"]): ReadonlyMap<string, string> {
	const entries = words.map((word, at) => {
		const [, name, given] = /^([A-Z_][A-Z\d_]*|[a-z]+_proxy)(?:=(.*))?$/s.exec(word) ?? [];
		const value = given ?? (name && env[name]);
		if (name !== undefined && value !== undefined) return [name, value] as const;

		throw new DiscoError(
			"ARGUMENT_INVALID",
			`argument ${at + 1} is neither NAME=VALUE nor an exported variable; write names in capitals, and quote a value with spaces`,
		);
	});
	return new Map(entries);
}

async function applyChange(
	change: Change,
	{ container: name = "disco", drain: drainMs = drainMsDefault }: ParsedFlags<typeof flags>["values"],
	io: CommandIo,
): Promise<number> {
	if (drainMs < 0) throw new DiscoError("FLAG_VALUE_INVALID", "option -drain must not be negative");
	if (runsInEdge(io.env))
		throw new DiscoError("HANDOVER_FAILED", "this command stops the container in which it runs; run it on the host");

	const engine = new EdgeEngine(io.env);
	const container = await engine.inspect(name);
	requireReplaceable(container, name);

	const plan = await planReplacement(container, change, engine);
	if (plan === undefined) {
		const advice = "variables" in change ? "these values" : "this image; build or pull a newer one first";
		io.stdout(`Nothing to change: ${name} already has ${advice}.\n`);
		return 0;
	}

	// Stopping halfway would leave two containers, and each step has a time limit.
	const signals = catchFatalSignals();
	signals.signal.addEventListener("abort", () => io.stderr("The handover has begun, so the command completes it.\n"));
	try {
		const print = (line: string) => io.stderr(`${line}\n`);
		await replaceContainer(container, plan, { engine, drainMs, clock: nodeClock, print });
	} finally {
		signals.release();
	}

	if ("variables" in change) io.stdout(`Changed: ${[...change.variables.keys()].join(", ")}\n`);
	else io.stdout(`Now serving from the image ${plan.next.Image}\n`);
	return 0;
}
