import type { TargetedMouseEvent } from "preact";
import { interruption } from "../api/live.ts";
import { openLogin, tokenName } from "../api/login.ts";
import { lostServers, routes, services } from "../api/situation.ts";
import { isAnonymous, logOut } from "../api/token.ts";
import { Icon } from "../components/icon.tsx";
import { Menu } from "../components/menu.tsx";
import { StateIcon } from "../components/state.tsx";
import { currentPage, linkTo } from "../router.ts";
import { type Section, sections } from "../sections.ts";
import { settings } from "../settings.ts";
import { countInState } from "../situation.ts";
import { openShortcuts } from "./keyboard.tsx";
import { ThemeChoice } from "./theme.tsx";

/** The grouped list of pages. In narrow windows, it becomes a menu. */
export function Navigation() {
	const current = currentPage.value.section || "overview";
	const renderLinks = (group: Section["group"]) => (
		<ul aria-label={group || undefined}>
			{sections
				.filter((each) => each.group === group)
				.map(({ path, label }) => (
					<li key={path}>
						<a href={linkTo(path)} aria-current={path === current ? "page" : undefined} onClick={closeMenu}>
							<Icon name={path} />
							{label}
							<DownCount path={path} />
						</a>
					</li>
				))}
		</ul>
	);

	return (
		<nav class="pages" id="pages" popover="auto" aria-label="Pages">
			{renderLinks("")}
			{(["Traffic", "Data", "System"] as const).map((group) => (
				<div key={group}>
					<p class="group">{group}</p>
					{renderLinks(group)}
				</div>
			))}
			<details open={sections.some(({ path, group }) => path === current && group === "More")}>
				<summary>
					<Icon name="right" />
					More
				</summary>
				{renderLinks("More")}
			</details>
			{settings.readOnly !== "" && <p class="group">{settings.readOnly}</p>}
			<AgentStatus />
		</nav>
	);
}

function closeMenu({ currentTarget }: TargetedMouseEvent<HTMLElement>): void {
	currentTarget.closest("nav")?.togglePopover(false);
}

/** Shows how many routes, services or servers are down, next to the link to their section. */
function DownCount({ path }: { readonly path: string }) {
	const rows = path === "routes" ? routes.value : path === "services" ? services.value : [];
	const downCount = path === "cluster" ? lostServers.value.length : countInState(rows, "critical");
	if (downCount === 0) return null;

	return (
		<span class="count critical">
			<StateIcon state="critical" isSilent /> {downCount}
			<span class="hidden"> down</span>
		</span>
	);
}

/** Shows the connection status, the current login and the settings menu. */
function AgentStatus() {
	const failure = interruption.value;
	const liveLabel = settings.node === "" ? "Live" : `Live from ${settings.node}`;

	return (
		<div class="agent current">
			<StateIcon state={failure === undefined ? "passing" : "critical"} isSilent />
			<p role="status">
				<b>{failure === undefined ? liveLabel : failure.status === 0 ? "Not connected" : "Not live"}</b>
				<span class="quiet">
					{!settings.acls ? `disco ${settings.version}` : isAnonymous() ? "Not logged in" : tokenName.value}
				</span>
			</p>
			<Menu text={<Icon name="settings" />} label="Settings" class="plain square">
				<ThemeChoice />
				<button type="button" onClick={openShortcuts}>
					Keyboard shortcuts
				</button>
				{settings.acls && (
					<button type="button" onClick={isAnonymous() ? openLogin : logOut}>
						{isAnonymous() ? "Log in" : "Log out"}
					</button>
				)}
			</Menu>
		</div>
	);
}
