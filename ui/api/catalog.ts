import type { ReadonlySignal } from "@preact/signals";
import type { BriefNodeSummary, HealthCheck, NodeSummary, ServiceEntry } from "../../protocol/api/index.ts";
import { instancesPath } from "./agents.ts";
import { readEvents } from "./event-stream.ts";
import { type Live, useFollowed, useRead } from "./live.ts";
import { useLiveList } from "./live-list.ts";
import { fetchJson, StatusError } from "./request.ts";

/** A check in a `?brief` response. `Output` contains only the first line, and only if the check is failing. */
export type BriefCheck = Omit<HealthCheck, "Output" | "Notes" | "Definition"> &
	Partial<Pick<HealthCheck, "Output">> & { readonly Starting?: true };

export interface BriefEntry extends Omit<ServiceEntry, "Checks"> {
	readonly Checks: readonly BriefCheck[];
}

export interface BriefNode extends Omit<NodeSummary, "Checks"> {
	readonly Checks: readonly BriefCheck[];
}

export function useNodes(): ReadonlySignal<Live<readonly BriefNodeSummary[]>> {
	return useLiveList<BriefNodeSummary>("v1/internal/ui/nodes?brief", ({ Node }) => Node);
}

export function useInstances(service: string): ReadonlySignal<Live<readonly BriefEntry[]>> {
	return useLiveList<BriefEntry>(instancesPath(service), instanceKey);
}

/** Returns the key that the agent uses for an instance in `?stream&delta`. */
export function instanceKey({ Node: node, Service: service }: BriefEntry): string {
	return `${node.Node}\t${service.ID}`;
}

/** Watches a node with its services and checks. The value is null if the node does not exist. */
export function useNode(name: string): ReadonlySignal<Live<BriefNode | null>> {
	const path = `v1/internal/ui/node/${encodeURIComponent(name)}?brief`;

	return useFollowed(async (show, signal) => {
		const { value, index, isPartial } = await fetchJson<BriefNode>(path, signal).catch((error: unknown) => {
			if (!(error instanceof StatusError) || error.status !== 404) throw error;
			return { value: null, index: error.index, isPartial: false };
		});
		show({ value, isPartial });

		await readEvents({ path, index }, signal, ({ name: event, data }) => {
			if (event !== "snapshot") return;
			const node = JSON.parse(data) as BriefNode | Record<string, never>;
			show({ value: "Node" in node ? (node as BriefNode) : null, isPartial });
		});
	});
}

/**
 * Reads the full checks of an instance, or the node's own checks if `serviceId` is empty. `brief` holds the same checks
 * without their details. The brief checks are returned until the full ones arrive, and any change to them triggers
 * another read.
 */
export function useFullChecks(
	node: string,
	serviceId: string,
	brief: readonly BriefCheck[],
): readonly (BriefCheck & Partial<HealthCheck>)[] {
	const version = Math.max(0, ...brief.map(({ ModifyIndex: index }) => index));
	const filter = new URLSearchParams({ filter: `ServiceID == "" or ServiceID == ${JSON.stringify(serviceId)}` });
	const full = useRead(
		(signal) => fetchJson<readonly HealthCheck[]>(`v1/health/node/${encodeURIComponent(node)}?${filter}`, signal),
		[node, serviceId, version, brief.length],
	);

	const fullById = new Map(full?.value.map((check) => [check.CheckID, check]));
	// The brief checks are more recent, so their fields win. The exception is the output, which they truncate.
	return brief.map((check) => ({
		...fullById.get(check.CheckID),
		...check,
		...pickOutput(fullById.get(check.CheckID)),
	}));
}

function pickOutput(check: HealthCheck | undefined): Partial<HealthCheck> {
	return check === undefined ? {} : { Output: check.Output };
}
