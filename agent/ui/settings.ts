/** The settings that the agent writes into the page. */
interface Settings {
	/** Path of the pages, with a slash at both ends: `/ui/`. */
	readonly contentPath: string;
	readonly datacenter: string;
	/** The agent's node and version. Both are empty with access control. */
	readonly node: string;
	readonly version: string;
	/** The DNS domain, without a dot at its end. */
	readonly domain: string;
	/** Whether access control is on, so that a token may show more. */
	readonly acls: boolean;
	/** Why the pages must not write, or an empty text if they may. */
	readonly readOnly: string;
	/** Templates of links to dashboards (`ui_config.dashboard_url_templates`). */
	readonly dashboards: { readonly service?: string; readonly instance?: string; readonly node?: string };
	/** Whether `disco dev` runs this agent. */
	readonly dev: boolean;
}

const written = document.querySelector<HTMLMetaElement>('meta[name="disco-settings"]')?.content ?? "{}";

export const settings = JSON.parse(written) as Settings;

/** The URL of the agent as the browser sees it, which may include a reverse proxy's prefix: `https://host/tools/disco/`. */
export const root = document.baseURI;

// The page's `<base>` is relative to the URL that was loaded. Navigation changes the URL, so make it absolute.
document.querySelector("base")?.setAttribute("href", root);
