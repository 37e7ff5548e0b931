/** The values for the placeholders of a dashboard's URL. */
export interface DashboardSubject {
	readonly Datacenter: string;
	readonly Service?: { readonly Name: string; readonly Meta?: Readonly<Record<string, string>> | null };
	readonly Node?: { readonly Name: string; readonly Meta?: Readonly<Record<string, string>> | null };
}

/**
 * Fills in the placeholders of a template from `ui_config.dashboard_url_templates`, such as `{{Service.Name}}` and
 * `{{Service.Meta.team}}`. Values are URL-encoded, and missing ones are empty. Returns undefined if the result is not
 * an HTTP or HTTPS URL.
 */
export function dashboardUrl(template: string | undefined, subject: DashboardSubject): string | undefined {
	if (template === undefined) return undefined;

	const filled = template.replace(/\{\{\s*([^{}]+?)\s*\}\}/g, (_all, path: string) =>
		encodeURIComponent(valueAt(subject, path)),
	);

	const url = URL.parse(filled);
	return url !== null && ["http:", "https:"].includes(url.protocol) ? url.href : undefined;
}

/**
 * Looks up a dotted path, and returns an empty string if it does not lead to a string. Metadata keys may contain dots,
 * so everything after the second dot (`Service.Meta.`) is treated as one key.
 */
function valueAt(subject: DashboardSubject, path: string): string {
	const [first = "", second = "", ...rest] = path.split(".");
	let value: unknown = subject;
	for (const name of [first, second, rest.join(".")].filter((each) => each !== "")) {
		value = typeof value === "object" && value !== null && Object.hasOwn(value, name) ? Reflect.get(value, name) : "";
	}
	return typeof value === "string" ? value : "";
}
