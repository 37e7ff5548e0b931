import { Icon } from "../components/icon.tsx";
import { type DashboardSubject, dashboardUrl } from "../dashboards.ts";
import { currentPage } from "../router.ts";
import { settings } from "../settings.ts";

interface DashboardLinkProps extends Omit<DashboardSubject, "Datacenter"> {
	readonly kind: keyof typeof settings.dashboards;
}

/** A link to the user's dashboard, if the agent's configuration has one for this kind of object. */
export function DashboardLink({ kind, ...subject }: DashboardLinkProps) {
	const url = dashboardUrl(settings.dashboards[kind], { Datacenter: currentPage.value.datacenter, ...subject });
	if (url === undefined) return null;

	// The link for an instance is in a table row, so it is small and has no shortcut.
	const isInTableRow = kind === "instance";
	return (
		<a
			class={isInTableRow ? "button small" : "button"}
			href={url}
			target="_blank"
			rel="noreferrer"
			aria-keyshortcuts={isInTableRow ? undefined : "o"}
		>
			Dashboard
			<Icon name="out" />
		</a>
	);
}
