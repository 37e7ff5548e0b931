import { createHash } from "node:crypto";
import type { Trace, TraceStep } from "../api/index.ts";
import { errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import type { Destination, OtlpDestination } from "../telemetry-destinations.ts";
import { attributes, nanoseconds } from "./otlp-metrics.ts";
import { sendOtlp } from "./send-otlp.ts";

/** `SPAN_KIND_INTERNAL` of OTLP. */
const internal = 1;
/** Maximum number of steps in a request, except those of a single trace. */
const stepsMax = 1_000;

/** Returns the ways of changes in the JSON form of OTLP: one trace for each change, and a span for each step at the program that made it. */
export function otlpTraces(traces: readonly Trace[]): object {
	const spans = new Map<string, { readonly program: Pick<TraceStep, "Program" | "Host">; readonly spans: object[] }>();
	const add = (program: Pick<TraceStep, "Program" | "Host">, span: object) => {
		const key = `${program.Program}\n${program.Host}`;
		const known = spans.get(key) ?? { program, spans: [] };
		spans.set(key, known);
		known.spans.push(span);
	};
	for (const trace of traces) {
		const root = spanId(trace, "");
		const startMs = Date.parse(trace.Time);
		const span = (name: string, id: string, [fromMs, forMs]: readonly [number, number]) => ({
			traceId: trace.ID,
			spanId: id,
			name,
			kind: internal,
			startTimeUnixNano: nanoseconds(startMs + fromMs),
			endTimeUnixNano: nanoseconds(startMs + fromMs + forMs),
		});
		const { Service, Instance, Node, Check, Index } = trace;
		add(
			{ Program: "disco", Host: trace.Steps.find(({ Name }) => Name === "raft")?.Host ?? Node },
			{
				...span(`change of ${Service}`, root, [0, trace.TotalMs]),
				attributes: attributes({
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
				attributes: attributes(step.Target === "" ? {} : { "disco.target": step.Target }),
			});
		}
	}
	return {
		resourceSpans: [...spans.values()].map(({ program, spans: own }) => ({
			resource: { attributes: attributes({ "service.name": program.Program, "host.name": program.Host }) },
			scopeSpans: [{ scope: { name: "disco" }, spans: own }],
		})),
	};
}

/**
 * Sends traces to all OTLP receivers. Many traces are divided into several requests, so that encoding them does not block the program. A receiver that
 * fails gets no more of them. Failures are logged at level debug, because `pushMetrics` reports a receiver that does not answer.
 */
export async function sendTraces(
	destinations: readonly Destination[],
	traces: readonly Trace[],
	logger: Logger,
): Promise<void> {
	const receivers = destinations.filter((each): each is OtlpDestination => each.kind === "otlp");
	await Promise.all(
		receivers.map(async (receiver) => {
			try {
				for (const part of parts(traces)) await sendOtlp(receiver, "traces", otlpTraces(part));
			} catch (error) {
				logger.debug("failed to send traces", { error: errorMessage(error) });
			}
		}),
	);
}

/** Divides traces into parts with a limited number of steps. */
function* parts(traces: readonly Trace[]): Generator<readonly Trace[]> {
	let part: Trace[] = [];
	let stepCount = 0;
	for (const trace of traces) {
		if (part.length > 0 && stepCount + trace.Steps.length > stepsMax) {
			yield part;
			part = [];
			stepCount = 0;
		}
		part.push(trace);
		stepCount += trace.Steps.length;
	}
	if (part.length > 0) yield part;
}

function spanId({ ID }: Trace, step: string): string {
	return createHash("sha256").update(`${ID}\n${step}`).digest("hex").slice(0, 16);
}
