import type { FunctionComponent } from "preact";
import { settings } from "./settings.ts";

/** A page of the navigation, with the pages of its single objects: `services` and `services/web`. */
export interface Section {
	/** First part of the path after the datacenter. */
	readonly path: string;
	readonly label: string;
	/** The key that opens the section after `g`. */
	readonly key: string;
	/** Loads the page when it is first opened, from all.ts. The page reads the rest of the path from `place`. */
	readonly load: () => Promise<FunctionComponent>;
	/** Whether the page stays when the rest of the path changes, instead of starting again. */
	readonly isOnePage?: boolean;
}

const access: Section = {
	path: "acls",
	label: "Access",
	key: "a",
	load: async () => (await import("./pages/all.ts")).AccessSection,
};

/** The sections in the order of the navigation. `/` shows the first one. */
export const sections: readonly Section[] = [
	{ path: "overview", label: "Overview", key: "o", load: async () => (await import("./pages/all.ts")).OverviewPage },
	{ path: "routes", label: "Routes", key: "r", load: async () => (await import("./pages/all.ts")).RoutesPage },
	{
		path: "services",
		label: "Services",
		key: "s",
		load: async () => (await import("./pages/all.ts")).ServicesSection,
	},
	{ path: "nodes", label: "Nodes", key: "n", load: async () => (await import("./pages/all.ts")).NodesSection },
	{
		path: "kv",
		label: "Keys",
		key: "k",
		load: async () => (await import("./pages/all.ts")).KeysSection,
		isOnePage: true,
	},
	{
		path: "changes",
		label: "Changes",
		key: "c",
		load: async () => (await import("./pages/all.ts")).ChangesSection,
	},
	{ path: "locks", label: "Locks", key: "l", load: async () => (await import("./pages/all.ts")).LocksPage },
	{ path: "events", label: "Events", key: "e", load: async () => (await import("./pages/all.ts")).EventsPage },
	{
		path: "queries",
		label: "Queries",
		key: "q",
		load: async () => (await import("./pages/all.ts")).QueriesSection,
		isOnePage: true,
	},
	{ path: "tools", label: "Tools", key: "t", load: async () => (await import("./pages/all.ts")).ToolsPage },
	{
		path: "cluster",
		label: "Cluster",
		key: "u",
		load: async () => (await import("./pages/all.ts")).ClusterSection,
	},
	...(settings.acls ? [access] : []),
];
