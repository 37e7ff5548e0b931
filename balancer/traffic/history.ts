import type { TrafficHistory, TrafficMark, TrafficSeries } from "../../protocol/api/index.ts";
import { failedRequests } from "../../protocol/traffic/index.ts";
import type { PeriodCounts } from "./tally.ts";

const hourMs = 3_600_000;
const [fineStepMs, coarseStepMs] = [10_000, 60_000];
/**
 * As the history grows past each of these sizes, new routes first get coarse steps, then no per-instance series, and
 * finally no history at all.
 */
const limits = { fineBytes: 2e6, instancesBytes: 7e6, allBytes: 18e6 };
/** The memory overhead of the objects that hold the values of a series. */
const overheadBytes = 400;
const instancesMax = 12;
/** The number of marks that are returned for one route. A mark is an event on a chart, such as an ejection. */
const marksPerRouteMax = 40;
const allMarksMax = 2_000;

/** The position of each value within the row for one step. */
const columns = { requests: 0, clientErrors: 1, errors: 2, responses: 3, responseMs: 4, gaveUp: 5, open: 6 };
const columnCount = Object.keys(columns).length;

/** The time between two readings, by the wall clock. */
export interface Period {
	readonly startMs: number;
	readonly endMs: number;
}

/** A ring buffer that holds one hour of counts, in steps of equal length. */
class Series {
	readonly stepMs: number;
	readonly #values: Float32Array;
	/** The number of the newest step, counted from the Unix epoch. */
	#newestStep = 0;

	constructor(stepMs: number) {
		this.stepMs = stepMs;
		this.#values = new Float32Array((columnCount * hourMs) / stepMs);
	}

	get bytes(): number {
		return this.#values.byteLength + overheadBytes;
	}

	get lastUsedAtMs(): number {
		return this.#newestStep * this.stepMs;
	}

	/** Spreads the counts evenly over the period, because readings are not aligned with the steps. */
	add(counts: PeriodCounts, { startMs, endMs }: Period): void {
		const { stepMs } = this;
		const { Requests, ClientErrors, Responses, ResponseMs, GaveUp = 0 } = counts;
		// These are in the order of `columns`.
		const sums = [Requests, ClientErrors, failedRequests(counts), Responses, ResponseMs, GaveUp];

		for (let step = Math.floor(Math.max(startMs, endMs - hourMs) / stepMs); step * stepMs < endMs; step++) {
			this.#advance(step);
			const row = this.#row(step);
			const share = (Math.min(endMs, (step + 1) * stepMs) - Math.max(startMs, step * stepMs)) / (endMs - startMs);

			for (const [column, sum] of sums.entries()) row[column] = (row[column] ?? 0) + share * sum;
			row[columns.open] = Math.max(row[columns.open] ?? 0, counts.Open);
		}
	}

	/** Returns the values in steps of `stepMs`, which must be a multiple of this series' own step. */
	read({ startMs, endMs }: Period, stepMs: number): TrafficSeries {
		const stepsPerGroup = stepMs / this.stepMs;
		const isInBuffer = (step: number) => step <= this.#newestStep && step > this.#newestStep - hourMs / this.stepMs;
		const groups = Array.from({ length: Math.ceil((endMs - startMs) / stepMs) }, (_, at) => {
			const steps = Array.from(
				{ length: stepsPerGroup },
				(__, offset) => startMs / this.stepMs + at * stepsPerGroup + offset,
			);
			return steps.filter(isInBuffer).map((step) => this.#row(step));
		});

		const sum = (rows: Float32Array[], column: number) => rows.reduce((total, row) => total + (row[column] ?? 0), 0);
		const perGroup = (value: (rows: Float32Array[]) => number) =>
			groups.map((rows) => Math.round(10 * value(rows)) / 10);
		const GaveUp = perGroup((rows) => sum(rows, columns.gaveUp));
		return {
			Requests: perGroup((rows) => sum(rows, columns.requests)),
			ClientErrors: perGroup((rows) => sum(rows, columns.clientErrors)),
			Errors: perGroup((rows) => sum(rows, columns.errors)),
			...(GaveUp.some((count) => count > 0) && { GaveUp }),
			MeanMs: perGroup((rows) => sum(rows, columns.responseMs) / (sum(rows, columns.responses) || 1)),
			Open: perGroup((rows) => Math.max(0, ...rows.map((row) => row[columns.open] ?? 0))),
		};
	}

	/** Moves the buffer forward to `step`, and clears the rows that it reuses. */
	#advance(step: number): void {
		// Start over after a gap of an hour, or if the clock has been set back.
		if (step < this.#newestStep - 1 || step - this.#newestStep >= hourMs / this.stepMs) {
			this.#values.fill(0);
			this.#newestStep = step;
		}
		while (this.#newestStep < step) this.#row(++this.#newestStep).fill(0);
	}

	#row(step: number): Float32Array {
		const offset = (step * columnCount) % this.#values.length;
		return this.#values.subarray(offset, offset + columnCount);
	}
}

interface RouteSeries {
	readonly firstMs: number;
	readonly total: Series;
	instances: readonly { readonly name: string; readonly series: Series }[];
}

/** Keeps the last hour of traffic for each route that has had any, in a bounded amount of memory. */
export class History {
	readonly #routes = new Map<string, RouteSeries>();
	readonly #marks: { readonly route: string; readonly mark: TrafficMark }[] = [];
	#bytes = 0;
	#endMs = 0;

	/** Frees the series that have had no traffic in the last hour. Called once per period, before `add`. */
	advance(nowMs: number): void {
		const isCurrent = ({ lastUsedAtMs }: Series) => Math.abs(nowMs - lastUsedAtMs) < hourMs;
		this.#endMs = nowMs;
		this.#bytes = 0;

		for (const [key, route] of this.#routes) {
			route.instances = route.instances.filter(({ series }) => isCurrent(series));
			if (isCurrent(route.total)) this.#bytes += route.total.bytes * (1 + route.instances.length);
			else this.#routes.delete(key);
		}
	}

	add(key: string, period: Period, total: PeriodCounts, instances: ReadonlyMap<string, PeriodCounts>): void {
		if (isIdle(total)) return;
		const route = this.#routes.get(key) ?? this.#createRoute(key, period.startMs);
		if (route === undefined) return;

		route.total.add(total, period);
		for (const [name, counts] of instances) {
			if (!isIdle(counts)) this.#findOrCreateSeries(route, name, instances)?.add(counts, period);
		}
	}

	/** Frees the series of a removed route. */
	forget(key: string): void {
		this.#routes.delete(key);
	}

	mark(route: string, mark: TrafficMark): void {
		if (this.#marks.push({ route, mark }) > allMarksMax) this.#marks.shift();
	}

	/** Returns the history of a route. The `summary` view has coarse steps and omits instances and marks. */
	read(key: string, view: "summary" | "history"): TrafficHistory | undefined {
		const route = this.#routes.get(key);
		if (route === undefined) return undefined;

		const StepMs = view === "summary" ? coarseStepMs : route.total.stepMs;

		// Start at the route's first traffic, or at the oldest step that is still in the buffer.
		const StartMs = StepMs * Math.floor(Math.max(route.firstMs, this.#endMs - hourMs + StepMs) / StepMs);
		const read = (series: Series) => series.read({ startMs: StartMs, endMs: this.#endMs }, StepMs);
		const summary = { StartMs, EndMs: this.#endMs, StepMs, Total: read(route.total), Instances: [], Marks: [] };
		if (view === "summary") return summary;

		const marks = this.#marks.filter((each) => each.route === key && each.mark.TimeMs >= StartMs);
		return {
			...summary,
			Instances: route.instances.map(({ name, series }) => ({ Name: name, Series: read(series) })),
			Marks: marks.slice(-marksPerRouteMax).map(({ mark }) => mark),
		};
	}

	#createRoute(key: string, firstMs: number): RouteSeries | undefined {
		if (this.#bytes >= limits.allBytes) return undefined;

		const total = this.#allocate(this.#bytes < limits.fineBytes ? fineStepMs : coarseStepMs);
		const route = { firstMs, total, instances: [] };
		this.#routes.set(key, route);
		return route;
	}

	#findOrCreateSeries(route: RouteSeries, name: string, present: ReadonlyMap<string, unknown>): Series | undefined {
		const known = route.instances.find((each) => each.name === name);
		if (known !== undefined || this.#bytes >= limits.instancesBytes) return known?.series;

		// Make room by dropping the series of an instance that no longer exists.
		if (route.instances.length >= instancesMax) {
			const departed = route.instances.findIndex((each) => !present.has(each.name));
			if (departed < 0) return undefined;
			route.instances = route.instances.toSpliced(departed, 1);
		}

		const series = this.#allocate(route.total.stepMs);
		route.instances = [...route.instances, { name, series }];
		return series;
	}

	#allocate(stepMs: number): Series {
		const series = new Series(stepMs);
		this.#bytes += series.bytes;
		return series;
	}
}

const isIdle = ({ Requests, Responses, Broken, Open, GaveUp = 0 }: PeriodCounts) =>
	Requests + Responses + Broken + Open + GaveUp === 0;
