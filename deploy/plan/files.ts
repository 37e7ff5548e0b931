/** Says what the files of disco-template have loaded, from the reports of their tools. Does no I/O. */
import { findFileUses } from "../../protocol/api/file-uses.ts";
import {
	type InstanceProbe,
	type ServiceEntry,
	serviceMaintenancePrefix,
	type Tool,
	type ToolChange,
	type ToolFile,
} from "../../protocol/api/index.ts";
import { replacementReason } from "../../protocol/catalog/deployments.ts";

/**
 * How long after a write the reload counts as finished, if the tool does not report it, as with `-exec`. A tool whose
 * command has run for two seconds says that it is not ready, so a slower reload is noticed within this time.
 */
export const commandMs = 2_500;

/** One file that reads the service of one instance. */
export interface FileReading {
	readonly id: string;
	/** `PATH on NODE` */
	readonly name: string;
	readonly state: ToolFile["State"];
	/** Whether all files of the tool are rendered, so that none holds the reload back. */
	readonly isToolReady: boolean;
	readonly hasProxyProblem?: boolean;
	/** Whether the file selects the instance while that is passing, and not in maintenance. */
	readonly isUser: boolean;
	/** Why the file leaves the instance out, even without the maintenance of a deployment. */
	readonly leftOut?: string;
	readonly changedAt: string;
	/** The latest index of the service that the tool has written to the file. Absent if it reports no such indexes. */
	readonly writtenIndex?: number;
	/** The latest index of the service that the file's program is known to have. */
	readonly loadedIndex: number;
}

/** The state of an instance in the catalog. */
export interface CatalogReading {
	readonly id: string;
	/** The index of its service's latest change. */
	readonly index: number;
	/** The index at which a deployment has put it into maintenance. */
	readonly drainIndex?: number;
	/** Whether its service has a working instance on another machine. */
	readonly hasPeers: boolean;
}

export interface FileView {
	readonly instances: readonly CatalogReading[];
	readonly readings: readonly FileReading[];
}

/** An instance that callers find through the catalog, as it was before the deployment. */
export interface CalledInstance {
	readonly container: string;
	readonly service: string;
	/** The names of the files that use it. */
	readonly files: readonly string[];
	/** Set if those files leave it out for now, as when its machine is in maintenance. */
	readonly isLeftOut?: boolean;
	/** Set if it was probed, and has responded in HTTP. */
	readonly probe?: InstanceProbe | undefined;
}

type Entry = Pick<ServiceEntry, "Node" | "Service" | "Checks">;

export function readCatalog({ Node, Service, Checks }: Entry, all: readonly Entry[], index: number): CatalogReading {
	const drain = Checks.find(({ Notes }) => Notes === replacementReason);
	const works = (other: Entry) => other.Checks.every(({ Status }) => Status !== "critical");
	const hasPeers = all.some((other) => other.Node.Node !== Node.Node && works(other));
	return { id: Service.ID, index, hasPeers, ...(drain && { drainIndex: drain.CreateIndex }) };
}

export function readFiles(tools: readonly Tool[], entry: Entry): readonly FileReading[] {
	const { ID: id, Service: service } = entry.Service;
	const withoutDrain = { ...entry, Checks: entry.Checks.filter(({ Notes }) => Notes !== replacementReason) };

	const drained = {
		...entry,
		Checks: [{ CheckID: `${serviceMaintenancePrefix}${id}`, Status: "critical" }],
	} as unknown as Entry;

	return tools.flatMap((tool) => {
		// The state of a file is judged separately, so ask what it would do if it were up to date.
		const findUse = (file: ToolFile, instance: Entry) => {
			const upToDate = { State: "rendered", IsUnknown: false, IsHeldBack: false } as const;
			const Files = [{ ...file, ...upToDate, LeftOut: file.LeftOut ?? [] }];
			return findFileUses([{ ...tool, Files }], instance)[0];
		};
		const files = tool.Files.filter((file) => findUse(file, entry) !== undefined);
		const changes = (tool.Changes ?? []).filter(({ Service }) => Service.toLowerCase() === service.toLowerCase());

		return files.map((file) => {
			const use = findUse(file, withoutDrain);
			// Maintenance cannot take an instance out of a query that lists all of them, as for monitoring.
			const followsMaintenance = (query: ToolFile["Uses"][number]) => {
				const [passing, away] = [{ ...entry, Checks: [] }, drained].map((each) =>
					findUse({ ...file, Uses: [query] }, each),
				);
				return passing?.State !== "left out" && away?.State === "left out";
			};
			return {
				...{ id, name: `${file.Destination} on ${tool.Node}`, state: file.State },
				isToolReady: tool.Files.every(({ State }) => State === "rendered"),
				...(file.HasProxyProblem && { hasProxyProblem: true }),
				isUser: file.Uses.some(followsMaintenance),
				...(use?.State === "left out" && { leftOut: use.Reason }),
				changedAt: file.ChangedAt,
				...findIndexes(changes, file, files.length === 1),
			};
		});
	});
}

/**
 * Finds a file's indexes in its tool's changes. A change through HAProxy's socket names no file, so it is credited to
 * a file that is the tool's only one, or that has no changes of its own.
 */
function findIndexes(changes: readonly ToolChange[], { Destination }: ToolFile, isOnlyFile: boolean) {
	const latest = (some: readonly ToolChange[]) => Math.max(0, ...some.map(({ Index }) => Index));
	const hasStep = (name: string) => (change: ToolChange) => change.Steps.some(({ Name }) => Name === name);

	const own = changes.filter(({ Target }) => Target === Destination);
	const applied = changes.filter(hasStep("runtime"));
	const isBackend = applied.length > 0 && (isOnlyFile || own.length === 0);
	// Without the socket, a reload loads the servers, and only the time of the file shows that.
	if (isBackend) return { loadedIndex: latest(applied) };
	if (own.length === 0) return { loadedIndex: 0 };

	// A rendering that has changed nothing is loaded only if the write before it is.
	const writes = own.filter(({ Since, Index }) => Since !== Index);
	const loaded = writes.filter(hasStep("command"));
	return { writtenIndex: latest(own), loadedIndex: latest(latest(loaded) === latest(writes) ? own : loaded) };
}

/**
 * Says how far a file has come with the change at `index`. `changedAt` is the time of its last change before that,
 * which is the only sign of a tool that reports no indexes.
 */
export function findProgress(
	reading: FileReading,
	index: number,
	changedAt: string | undefined,
): "behind" | "written" | "loaded" {
	if (reading.state !== "rendered" || reading.hasProxyProblem) return "behind";
	if (reading.loadedIndex >= index) return "loaded";

	const { writtenIndex, isToolReady } = reading;
	const isWritten = writtenIndex === undefined ? reading.changedAt !== changedAt : writtenIndex >= index;
	return isWritten && isToolReady ? "written" : "behind";
}

const stateTexts = {
	rendered: "its disco-template is behind",
	waiting: "its disco-template is waiting for data",
	failed: "its disco-template has failed; disco status says why",
	stale: "its disco-template is gone, or cannot reach the agent",
};

/** Says why a file has not confirmed a change. A file without a reading has lost its tool. */
export function explainLag(reading: FileReading | undefined): string {
	if (reading?.hasProxyProblem && reading.state === "rendered")
		return "its proxy is down, or serves something else; run disco status";
	return reading === undefined
		? "it no longer reads the service, or its disco-template is gone"
		: stateTexts[reading.state];
}

export function listFileNames(called: readonly CalledInstance[]): readonly string[] {
	return [...new Set(called.flatMap(({ files }) => files))];
}
