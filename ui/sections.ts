import type { FunctionComponent } from "preact";
import type { IconName } from "./components/icon.tsx";
import { settings } from "./settings.ts";

/** An entry in the navigation. It covers a list page and its detail pages, such as `services` and `services/web`. */
export interface Section {
	/** First part of the path after the datacenter, and the name of the icon. */
	readonly path: IconName;
	/**
	 * The heading under which the navigation lists the section. An empty string puts it at the top, without a heading.
	 */
	readonly group: "" | "Traffic" | "Data" | "System" | "More";
	readonly label: string;
	/** The second key of the section's shortcut: `s` means that pressing `g` and then `s` opens the section. */
	readonly key: string;
	/** Loads the page from all.ts when it is first opened. The page reads the rest of the path from `currentPage`. */
	readonly load: () => Promise<FunctionComponent>;
	/** Whether the page stays mounted when the rest of the path changes. */
	readonly isOnePage?: boolean;
}

const pageLoader = (name: keyof typeof import("./pages/all.ts")) => async () => (await import("./pages/all.ts"))[name];

const allSections: readonly Section[] = [
	{ path: "overview", label: "Overview", key: "o", group: "", load: pageLoader("OverviewPage") },
	{ path: "changes", label: "Changes", key: "c", group: "", load: pageLoader("ChangesSection") },
	{ path: "routes", label: "Routes", key: "r", group: "Traffic", load: pageLoader("RoutesPage") },
	{ path: "services", label: "Services", key: "s", group: "Traffic", load: pageLoader("ServicesSection") },
	{ path: "kv", label: "Keys", key: "k", group: "Data", load: pageLoader("KeysSection"), isOnePage: true },
	{ path: "locks", label: "Locks", key: "l", group: "Data", load: pageLoader("LocksPage") },
	{ path: "nodes", label: "Nodes", key: "n", group: "System", load: pageLoader("NodesSection") },
	{ path: "cluster", label: "Cluster", key: "u", group: "System", load: pageLoader("ClusterSection") },
	{ path: "acls", label: "Access", key: "a", group: "System", load: pageLoader("AccessSection") },
	{ path: "tools", label: "Tools", key: "t", group: "More", load: pageLoader("ToolsPage") },
	{ path: "events", label: "Events", key: "e", group: "More", load: pageLoader("EventsPage") },
	{ path: "queries", label: "Queries", key: "q", group: "More", load: pageLoader("QueriesSection"), isOnePage: true },
];

/** The sections in navigation order. The start page shows the first one. Access is left out unless ACLs are enabled. */
export const sections = allSections.filter(({ path }) => path !== "acls" || settings.acls);
