const titles = {
	502: "This site could not respond",
	503: "This site is not available right now",
	504: "This site took too long to respond",
};

const style =
	"color-scheme:light dark;font:1rem/1.5 system-ui,sans-serif;max-width:36rem;margin:20vh auto 0;padding:0 1rem";

/**
 * The error pages for visitors. They reveal no software name and no address. The HTML must not contain single quotes,
 * because the templates wrap it in them.
 */
export const errorPages = Object.entries(titles).map(([Status, title]) => ({
	Status,
	HTML: [
		`<!doctype html><html lang="en" style="${style}"><meta name="viewport" content="width=device-width">`,
		`<title>${title}</title><h1>${title}</h1><p>Please try again in a moment.</p><p>Error ${Status}</p></html>`,
	].join(""),
}));
