import type { FunctionComponent } from "preact";
import type { IconName } from "./components/icon.tsx";
import { settings } from "./settings.ts";

/** A page of the navigation, with the pages of its single objects: `services` and `services/web`. */
export interface Section {
	/** First part of the path after the datacenter, and the name of the icon. */
	readonly path: IconName;
	readonly group: "" | "Traffic" | "Data" | "System" | "More";
	readonly label: string;
	/** The key that opens the section after `g`. */
	readonly key: string;
	/** Loads the page when it is first opened, from all.ts. The page reads the rest of the path from `place`. */
	readonly load: () => Promise<FunctionComponent>;
	/** Whether the page stays when the rest of the path changes, instead of starting again. */
	readonly isOnePage?: boolean;
}

const page = (name: keyof typeof import("./pages/all.ts")) => async () => (await import("./pages/all.ts"))[name];

const all: readonly Section[] = [
	{ path: "overview", label: "Overview", key: "o", group: "", load: page("OverviewPage") },
	{ path: "changes", label: "Changes", key: "c", group: "", load: page("ChangesSection") },
	{ path: "routes", label: "Routes", key: "r", group: "Traffic", load: page("RoutesPage") },
	{ path: "services", label: "Services", key: "s", group: "Traffic", load: page("ServicesSection") },
	{ path: "kv", label: "Keys", key: "k", group: "Data", load: page("KeysSection"), isOnePage: true },
	{ path: "locks", label: "Locks", key: "l", group: "Data", load: page("LocksPage") },
	{ path: "nodes", label: "Nodes", key: "n", group: "System", load: page("NodesSection") },
	{ path: "cluster", label: "Cluster", key: "u", group: "System", load: page("ClusterSection") },
	{ path: "acls", label: "Access", key: "a", group: "System", load: page("AccessSection") },
	{ path: "tools", label: "Tools", key: "t", group: "More", load: page("ToolsPage") },
	{ path: "events", label: "Events", key: "e", group: "More", load: page("EventsPage") },
	{ path: "queries", label: "Queries", key: "q", group: "More", load: page("QueriesSection"), isOnePage: true },
];

/** The sections in the order of the navigation. `/` shows the first one. */
export const sections = all.filter(({ path }) => path !== "acls" || settings.acls);
