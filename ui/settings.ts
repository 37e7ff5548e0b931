/** The settings that the agent writes into the page. */
interface Settings {
	/** The base path of the UI, with a slash at both ends: `/ui/`. */
	readonly contentPath: string;
	readonly datacenter: string;
	/**
	 * The agent's node name and version. Both are empty if ACLs are enabled, because the page is served without a token.
	 */
	readonly node: string;
	readonly version: string;
	/** The DNS domain, without a trailing dot. */
	readonly domain: string;
	/** Whether ACLs are enabled. If they are, an anonymous visitor may see only part of the data. */
	readonly acls: boolean;
	/** The reason why the UI is read-only, or an empty string if it may write. */
	readonly readOnly: string;
	/** URL templates for dashboard links (`ui_config.dashboard_url_templates`). */
	readonly dashboards: { readonly service?: string; readonly instance?: string; readonly node?: string };
	/** Whether `disco dev` runs this agent. */
	readonly dev: boolean;
	/** Whether this is a development agent (`-dev` or `disco dev`), which no other server can join. */
	readonly inMemory: boolean;
}

const settingsJson = document.querySelector<HTMLMetaElement>('meta[name="disco-settings"]')?.content ?? "{}";

export const settings = JSON.parse(settingsJson) as Settings;

/**
 * The URL of the agent as the browser sees it, which may include a reverse proxy's prefix: `https://host/tools/disco/`.
 */
export const root = document.baseURI;

// The agent writes the page's `<base>` as a relative URL. Make it absolute, so that it still points to the agent after
// client-side navigation has changed the page's URL.
document.querySelector("base")?.setAttribute("href", root);
