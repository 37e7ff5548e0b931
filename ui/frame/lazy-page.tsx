import { useSignal } from "@preact/signals";
import type { FunctionComponent } from "preact";
import { useEffect } from "preact/hooks";
import { retryMs } from "../api/live.ts";
import { Skeleton, Title } from "../components/page.tsx";
import { type Section, sections } from "../sections.ts";

/** The page components that have been loaded, by the path of their section. */
const loadedPages = new Map<string, FunctionComponent>();

async function load({ path, load: importPage }: Section): Promise<FunctionComponent> {
	const page = loadedPages.get(path) ?? (await importPage());
	loadedPages.set(path, page);
	return page;
}

/**
 * Preloads the other sections while the browser is idle, so that they can be opened even if the agent becomes
 * unavailable.
 */
export function loadSectionsWhenIdle(): void {
	const loadAll = () => {
		// A section that cannot be loaded now is loaded again when it is opened.
		for (const section of sections) load(section).catch(() => {});
	};
	if ("requestIdleCallback" in globalThis) requestIdleCallback(loadAll);
	else setTimeout(loadAll, retryMs);
}

/** Shows a section, retrying until its code has loaded. */
export function LazyPage({ section }: { readonly section: Section }) {
	const page = useSignal<FunctionComponent | undefined>(loadedPages.get(section.path));
	const attempt = useSignal(0);

	useEffect(() => {
		if (page.value !== undefined) return;

		let retry: ReturnType<typeof setTimeout>;
		load(section).then(
			(component) => {
				page.value = component;
			},
			() => {
				retry = setTimeout(() => {
					attempt.value += 1;
				}, retryMs);
			},
		);
		return () => clearTimeout(retry);
	}, [attempt.value]);

	const Page = page.value;
	if (Page !== undefined) return <Page />;
	return (
		<>
			<Title text={section.label} />
			{attempt.value > 0 && <p class="notice">The agent is unreachable. The page will open when it is back.</p>}
			<Skeleton />
		</>
	);
}
