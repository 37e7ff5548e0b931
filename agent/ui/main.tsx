import { computed } from "@preact/signals";
import { render } from "preact";
import { followLogin, loginWish } from "./api/login.ts";
import { followVersion } from "./api/newer.ts";
import { liveServices, Situation } from "./api/situation.ts";
import { isAnonymous, session } from "./api/token.ts";
import { OpenDialog } from "./components/dialog.tsx";
import { Notices, notify } from "./components/notices.tsx";
import { Title } from "./components/page.tsx";
import { Frame } from "./frame/frame.tsx";
import { listenToKeys } from "./frame/keyboard.tsx";
import { LazyPage, loadSectionsWhenIdle } from "./frame/lazy-page.tsx";
import { LoginPage } from "./frame/login-page.tsx";
import { completeAddress, followLinks, linkTo, place } from "./router.ts";
import { sections } from "./sections.ts";

/**
 * Chooses the screen. An anonymous visitor who cannot read any service gets the login page. All others see at least the
 * servers' own service.
 */
const screen = computed(() => {
	if (loginWish.value === "asked") return "login";
	if (!isAnonymous() || loginWish.value === "declined") return "pages";

	const { value, failure } = liveServices.value;
	if (value === undefined && failure === undefined) return "nothing";
	return value?.length === 0 || failure?.status === 403 ? "login" : "pages";
});

function App() {
	const { datacenter, section: wanted, path } = place.value;
	const section = wanted === "" ? sections[0] : sections.find((each) => each.path === wanted);
	const view = `${session.value}/${datacenter}`;

	return (
		<>
			<Situation key={view} />
			{screen.value === "login" && <LoginPage />}
			{screen.value === "pages" && (
				<Frame>
					{section === undefined ? (
						<NoPage />
					) : (
						<LazyPage key={[view, section.path, ...(section.isOnePage ? [] : path)].join("/")} section={section} />
					)}
				</Frame>
			)}
			<Notices />
			<OpenDialog />
		</>
	);
}

function NoPage() {
	return (
		<>
			<Title text="Page not found" />
			<p class="empty">
				There is no page at this address. <a href={linkTo("services")}>Show all services</a>
			</p>
		</>
	);
}

completeAddress(sections.map(({ path }) => path));
followLinks();
followVersion();
followLogin(() => notify("The token is no longer valid. Log in again."));
listenToKeys();
loadSectionsWhenIdle();

const app = document.querySelector("#app");
if (app !== null) {
	app.replaceChildren();
	render(<App />, app);
}
