import type { ComponentChildren } from "preact";
import { staleness } from "../api/live.ts";
import { isOutdated } from "../api/version-check.ts";
import { Icon, Logo } from "../components/icon.tsx";
import { linkTo } from "../router.ts";
import { Alarm } from "./alarm.tsx";
import { Datacenter } from "./datacenter.tsx";
import { Navigation } from "./navigation.tsx";
import { openSearch } from "./search.tsx";

/** The sidebar and the alarm banner that surround every page. */
export function Frame({ children }: { readonly children: ComponentChildren }) {
	const skipToContent = (event: Event) => {
		event.preventDefault();
		document.querySelector<HTMLElement>("main")?.focus();
	};

	return (
		<div class={staleness.value === undefined ? "app" : "app stale"}>
			<header class="side">
				<a class="skip button" href={location.href} onClick={skipToContent}>
					Skip to content
				</a>
				<div class="brand">
					<a href={linkTo("")}>
						<Logo />
						disco
					</a>
					<Datacenter />
				</div>
				<button type="button" class="search" onClick={openSearch}>
					<Icon name="search" />
					<span>Search</span>
					<kbd>Ctrl K</kbd>
				</button>
				<button type="button" class="menu" popovertarget="pages">
					<Icon name="menu" />
					Menu
				</button>
				<Navigation />
			</header>
			<main tabIndex={-1}>
				<Alarm />
				<div class="content">
					{isOutdated.value && (
						<p class="notice">
							The agent was updated. This page will reload when you switch tabs.
							<button type="button" class="small" onClick={() => location.reload()}>
								Reload now
							</button>
						</p>
					)}
					{children}
				</div>
			</main>
		</div>
	);
}
