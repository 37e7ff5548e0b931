import { pause } from "../../lib/env/index.ts";
import { countRequestsWithoutResponse } from "../../protocol/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import type { Context } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, instancesOf } from "../plan/container.ts";
import { listReadings, type Reading } from "../plan/readings.ts";
import type { NamedHost } from "./target.ts";

const readingMs = 1_000;
/** Requests up to this size do not count as uploads. */
const requestBytesMax = 4_096;

/** Returns whether the unanswered requests of these instances gain bytes, although their number does not grow. */
export async function isUploading(
	agent: DeployAgent,
	services: readonly string[],
	isSelected: (reading: Reading) => boolean,
	{ clock, signal }: Pick<Context, "clock" | "signal">,
): Promise<boolean> {
	const read = async () => {
		const readings = listReadings(await agent.traffic(services, undefined, true)).filter(isSelected);
		return {
			bytes: readings.reduce((sum, { UploadedBytes = Number.NaN }) => sum + UploadedBytes, 0),
			requests: readings.reduce((sum, { Counts }) => sum + countRequestsWithoutResponse(Counts), 0),
			// The first count includes cancelled requests, and the second includes streams.
			waiting: readings.reduce(
				(sum, { Counts }) => sum + Math.min(countRequestsWithoutResponse(Counts), Counts.Open),
				0,
			),
		};
	};

	// One comparison can be spoilt by an upload that ends, or by a request that begins.
	let previous = await read();
	for (let left = 3; left > 0 && previous.bytes > previous.waiting * requestBytesMax; left--) {
		await pause(readingMs, clock, signal);
		const current = await read();
		if (current.requests <= previous.requests && current.bytes > previous.bytes + requestBytesMax) return true;
		previous = current;
	}
	return false;
}

/** Waits up to `limitMs` for a moment at which these containers receive no upload. They keep serving meanwhile. */
export async function awaitUploads(
	{ host, onHost }: NamedHost,
	containers: readonly Container[],
	limitMs: number,
	context: Context,
): Promise<void> {
	const { clock, output } = context;
	const instances = instancesOf(containers, await host.agent.instances()).filter(({ isHttp }) => isHttp);
	if (instances.length === 0) return;

	const services = [...new Set(instances.map(({ service }) => service))];
	const isSelected = ({ Node, ID }: Reading) => Node === host.node && instances.some(({ id }) => id === ID);
	const observe = () => isUploading(host.agent, services, isSelected, context);

	// On a busy site, other requests can hide an upload from one observation.
	const hasUploads = async () => (await observe()) || (await observe());

	const endMs = clock.monotonicMs() + limitMs;
	if (!(await hasUploads())) return;

	const names = [...new Set(instances.map(({ container }) => container))].join(", ") + onHost;
	output.line(`  waiting for up to ${formatSeconds(limitMs)} until the uploads to ${names} have finished`);
	while (clock.monotonicMs() < endMs) if (!(await hasUploads())) return;
}
