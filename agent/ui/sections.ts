import type { FunctionComponent } from "preact";
import type { IconName } from "./components/icon.tsx";
import { settings } from "./settings.ts";

/** An entry in the navigation. It covers a list page and its detail pages, such as `services` and `services/web`. */
export interface Section {
	/** First part of the path after the datacenter, and the name of the icon. */
	readonly path: IconName;
	readonly group: "" | "Traffic" | "Data" | "System" | "More";
	readonly label: string;
	/** The key that opens the section after `g`. */
	readonly key: string;
	/** Loads the page from all.ts when it is first opened. The page reads the rest of the path from `currentPage`. */
	readonly load: () => Promise<FunctionComponent>;
	/** Whether the page stays mounted when the rest of the path changes. */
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
