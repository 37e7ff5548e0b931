import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

interface Attribute {
	readonly key: string;
	readonly value: { readonly stringValue: string };
}

interface Span {
	readonly traceId: string;
	readonly parentSpanId?: string;
	readonly name: string;
	readonly startTimeUnixNano: string;
	readonly endTimeUnixNano: string;
	readonly attributes: readonly Attribute[];
}

interface Point {
	readonly attributes: readonly Attribute[];
	readonly count: string;
	readonly sum: number;
}

/** The parts of OTLP requests that the tests inspect. */
interface Body {
	readonly resourceSpans?: readonly { readonly scopeSpans: readonly { readonly spans: readonly Span[] }[] }[];
	readonly resourceMetrics?: readonly {
		readonly scopeMetrics: readonly {
			readonly metrics: readonly {
				readonly name: string;
				readonly histogram?: { readonly dataPoints: readonly Point[] };
			}[];
		}[];
	}[];
}

/** A small OpenTelemetry receiver (OTLP as JSON). */
export interface TelemetryReceiver {
	readonly port: number;
	/** Returns all changes, with the instance and the duration of each step. */
	traces(): readonly {
		readonly instance: string;
		readonly steps: readonly { readonly name: string; readonly seconds: number }[];
	}[];
	/** Returns the last reported `disco_propagation_seconds`, by step. */
	propagation(): ReadonlyMap<string, { readonly count: number; readonly seconds: number }>;
	close(): void;
}

export async function receiveTelemetry(): Promise<TelemetryReceiver> {
	const spans: Span[] = [];
	let points: readonly Point[] = [];

	const take = ({ resourceSpans = [], resourceMetrics = [] }: Body) => {
		spans.push(...resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)));
		const metrics = resourceMetrics.flatMap(({ scopeMetrics }) => scopeMetrics.flatMap((scope) => scope.metrics));
		const found = metrics.find(({ name }) => name === "disco_propagation_seconds");
		points = found?.histogram?.dataPoints ?? points;
	};

	const server = createServer((request, response) => {
		void json(request).then((body) => {
			take(body as Body);
			response.end("{}");
		});
	});

	await new Promise<void>((resolve) => void server.listen(0, resolve));
	const attribute = (list: readonly Attribute[], name: string) =>
		list.find(({ key }) => key === name)?.value.stringValue ?? "";

	return {
		port: (server.address() as AddressInfo).port,
		traces: () =>
			spans
				.filter(({ parentSpanId }) => parentSpanId === undefined)
				.map((root) => ({
					instance: attribute(root.attributes, "disco.instance"),
					steps: spans
						.filter(({ traceId, parentSpanId }) => traceId === root.traceId && parentSpanId !== undefined)
						.map(({ name, startTimeUnixNano: start, endTimeUnixNano: end }) => ({
							name,
							seconds: Number(BigInt(end) - BigInt(start)) / 1e9,
						})),
				})),
		propagation: () =>
			new Map(
				points.map(({ attributes, count, sum }) => [
					attribute(attributes, "step"),
					{ count: Number(count), seconds: sum },
				]),
			),
		close: () => {
			server.close();
			server.closeAllConnections();
		},
	};
}
