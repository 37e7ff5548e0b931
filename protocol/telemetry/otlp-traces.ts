import { createHash } from "node:crypto";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Trace, TraceStep } from "../api/index.ts";
import type { Destination, OtlpDestination } from "./destinations.ts";
import { toAttributes, toNanosecondString } from "./otlp-metrics.ts";
import { createFailureReporter } from "./report-failures.ts";
import { createOtlpSender, type OtlpSender } from "./send-otlp.ts";

/** OTLP's `SPAN_KIND_INTERNAL`. */
const internalSpanKind = 1;
/** Maximum number of steps per request, unless a single trace has more. */
const stepsMax = 1_000;
/** The delays before each retry. They are short, because later traces have to wait in the meantime. */
const retryDelaysMs = [500, 1_000, 2_000];
/** Traces are dropped if the receiver asks us to wait longer than this before a retry. */
const waitMsMax = 5_000;

/**
 * Converts change traces to OTLP's JSON form: one trace per change, with a span for each step, attributed to the
 * program that performed it.
 */
export function otlpTraces(traces: readonly Trace[]): object {
	// OTLP groups spans by the resource that produced them, which for us is a program on a host.
	const spans = new Map<string, { readonly program: Pick<TraceStep, "Program" | "Host">; readonly spans: object[] }>();
	const add = (program: Pick<TraceStep, "Program" | "Host">, span: object) => {
		const key = `${program.Program}\n${program.Host}`;
		const group = spans.get(key) ?? { program, spans: [] };
		spans.set(key, group);
		group.spans.push(span);
	};

	for (const trace of traces) {
		const root = spanId(trace, "");
		const startMs = Date.parse(trace.Time);
		const span = (name: string, id: string, [fromMs, durationMs]: readonly [number, number]) => ({
			traceId: trace.ID,
			spanId: id,
			name,
			kind: internalSpanKind,
			startTimeUnixNano: toNanosecondString(startMs + fromMs),
			endTimeUnixNano: toNanosecondString(startMs + fromMs + durationMs),
		});

		const { Service, Instance, Node, Check, Index } = trace;
		// The root span covers the whole change. It is attributed to the server that committed the change, if that is
		// known.
		add(
			{ Program: "disco", Host: trace.Steps.find(({ Name }) => Name === "raft")?.Host ?? Node },
			{
				...span(`change of ${Service}`, root, [0, trace.TotalMs]),
				attributes: toAttributes({
					"disco.service": Service,
					"disco.instance": Instance,
					"disco.node": Node,
					"disco.index": String(Index),
					...(Check === "" ? {} : { "disco.check": Check }),
				}),
			},
		);

		for (const [at, step] of trace.Steps.entries()) {
			add(step, {
				...span(step.Name, spanId(trace, String(at)), [step.StartMs, step.DurationMs]),
				parentSpanId: root,
				attributes: toAttributes(step.Target === "" ? {} : { "disco.target": step.Target }),
			});
		}
	}

	return {
		resourceSpans: [...spans.values()].map(({ program, spans: programSpans }) => ({
			resource: { attributes: toAttributes({ "service.name": program.Program, "host.name": program.Host }) },
			scopeSpans: [{ scope: { name: "disco" }, spans: programSpans }],
		})),
	};
}

/**
 * Returns a function that sends traces to all OTLP receivers. Large batches are split into several requests, so that
 * encoding them does not block the program. If a receiver still fails after a few attempts, the rest of the batch is
 * dropped for that receiver. The failure is logged only once until the receiver recovers. `signal` aborts all attempts.
 */
export function createTraceSender(
	destinations: readonly Destination[],
	deps: { readonly clock: Clock; readonly logger: Logger; readonly signal: AbortSignal },
): (traces: readonly Trace[]) => Promise<void> {
	const receivers = destinations.filter((each): each is OtlpDestination => each.kind === "otlp");
	const senders = receivers.map((receiver) => {
		const sender = createOtlpSender(receiver, "traces", deps);
		const runAndReport = createFailureReporter("traces", receiver.url, deps.logger);
		return async (traces: readonly Trace[]) => {
			// Drop the traces while the receiver's `Retry-After` delay is still running.
			if (traces.length === 0 || sender.waitMs() > 0) return;
			await runAndReport(deps.signal, async () => {
				for (const batch of splitIntoBatches(traces)) await sendWithRetries(sender, otlpTraces(batch), deps);
			});
		};
	});

	return async (traces) => void (await Promise.all(senders.map((send) => send(traces))));
}

async function sendWithRetries(
	sender: OtlpSender,
	body: object,
	{ clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
	for (const pauseMs of retryDelaysMs) {
		try {
			return await sender.send(body, signal);
		} catch (error) {
			const isFinal = error instanceof DiscoError && !error.retryable;
			if (isFinal || sender.waitMs() > waitMsMax) throw error;
			await pause(Math.max(pauseMs, sender.waitMs()), clock, signal);
		}
	}

	await sender.send(body, signal);
}

/** Splits traces into batches with a limited number of steps. */
function* splitIntoBatches(traces: readonly Trace[]): Generator<readonly Trace[]> {
	let batch: Trace[] = [];
	let stepCount = 0;

	for (const trace of traces) {
		if (batch.length > 0 && stepCount + trace.Steps.length > stepsMax) {
			yield batch;
			batch = [];
			stepCount = 0;
		}
		batch.push(trace);
		stepCount += trace.Steps.length;
	}

	if (batch.length > 0) yield batch;
}

/** Derives a span's ID from its trace and its step number. The root span has an empty `step`. */
function spanId({ ID }: Trace, step: string): string {
	return createHash("sha256").update(`${ID}\n${step}`).digest("hex").slice(0, 16);
}
