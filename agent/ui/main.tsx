import { computed } from "@preact/signals";
import { render } from "preact";
import { followLogin, loginRequest } from "./api/login.ts";
import { liveServices, StatusLoader } from "./api/situation.ts";
import { isAnonymous, loginGeneration } from "./api/token.ts";
import { followVersion } from "./api/version-check.ts";
import { DialogHost } from "./components/dialog.tsx";
import { Notices, notify } from "./components/notices.tsx";
import { Title } from "./components/page.tsx";
import { Frame } from "./frame/frame.tsx";
import { listenToKeys } from "./frame/keyboard.tsx";
import { LazyPage, loadSectionsWhenIdle } from "./frame/lazy-page.tsx";
import { LoginPage } from "./frame/login-page.tsx";
import { addDatacenterToUrl, currentPage, interceptLinks, linkTo } from "./router.ts";
import { sections } from "./sections.ts";

/**
 * Chooses the screen. An anonymous visitor who cannot read any service gets the login page. All others see at least the
 * servers' own service.
 */
const screen = computed(() => {
	if (loginRequest.value === "asked") return "login";
	if (!isAnonymous() || loginRequest.value === "declined") return "pages";

	const { value, failure } = liveServices.value;
	if (value === undefined && failure === undefined) return "nothing";
	return value?.length === 0 || failure?.status === 403 ? "login" : "pages";
});

function App() {
	const { datacenter, section: sectionPath, path } = currentPage.value;
	const section = sectionPath === "" ? sections[0] : sections.find((each) => each.path === sectionPath);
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
followLogin(() => notify("The token is no longer valid. Log in again."));
listenToKeys();
loadSectionsWhenIdle();

const app = document.querySelector("#app");
if (app !== null) {
	app.replaceChildren();
	render(<App />, app);
}
