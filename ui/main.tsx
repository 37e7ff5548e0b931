import { computed } from "@preact/signals";
import { render } from "preact";
import { followLogin, loginChoice } from "./api/login.ts";
import { liveServices, StatusLoader } from "./api/situation.ts";
import { takeTurnsWithOtherWindows } from "./api/stream-turn.ts";
import { followOtherTabs, hasLoginEnded, isAnonymous, loginGeneration, wasTokenRejected } from "./api/token.ts";
import { followVersion } from "./api/version-check.ts";
import { DialogHost } from "./components/dialog.tsx";
import { Notices, notify } from "./components/notices.tsx";
import { Title } from "./components/page.tsx";
import { Frame } from "./frame/frame.tsx";
import { installShortcuts } from "./frame/keyboard.tsx";
import { LazyPage, loadSectionsWhenIdle } from "./frame/lazy-page.tsx";
import { LoginPage } from "./frame/login-page.tsx";
import { addDatacenterToUrl, currentPage, interceptLinks, linkTo } from "./router.ts";
import { sections } from "./sections.ts";

/**
 * The screen to show: `login`, `pages`, or `nothing` until the service list has loaded. An anonymous visitor gets the
 * login page if the list is denied or empty. An empty list indicates missing permissions, because it would otherwise
 * contain at least the `consul` service, which the servers register.
 */
const screen = computed(() => {
	if (loginChoice.value === "open") return "login";
	if (!isAnonymous() || loginChoice.value === "skipped") return "pages";

	const { value, failure } = liveServices.value;
	if (value === undefined && failure === undefined) return "nothing";
	return value?.length === 0 || failure?.status === 403 ? "login" : "pages";
});

function App() {
	if (hasLoginEnded.value) return null;

	const { datacenter, section: sectionPath, path } = currentPage.value;
	const section = sectionPath === "" ? sections[0] : sections.find((each) => each.path === sectionPath);
	// Components with this key are remounted, and so discard their data, when the permissions or the datacenter change.
	const viewKey = `${loginGeneration.value}/${datacenter}`;

	return (
		<>
			<StatusLoader key={viewKey} />
			{screen.value === "login" && <LoginPage />}
			{screen.value === "pages" && (
				<Frame>
					{section === undefined ? (
						<NotFoundPage />
					) : (
						<LazyPage key={[viewKey, section.path, ...(section.isOnePage ? [] : path)].join("/")} section={section} />
					)}
				</Frame>
			)}
			<Notices />
			<DialogHost />
		</>
	);
}

function NotFoundPage() {
	return (
		<>
			<Title text="Page not found" />
			<p class="empty">
				There is no page at this address. <a href={linkTo("services")}>Show all services</a>
			</p>
		</>
	);
}

addDatacenterToUrl(sections.map(({ path }) => path));
interceptLinks();
followVersion();
followLogin();
followOtherTabs();
takeTurnsWithOtherWindows();
if (wasTokenRejected) notify("The token is no longer valid. Log in again.");
installShortcuts();
loadSectionsWhenIdle();

const app = document.querySelector("#app");
if (app !== null) {
	app.replaceChildren();
	render(<App />, app);
}
