/** A page without its blocks and inline code, in which brackets mean something else. */
function prose(page: string): string {
  return page
    .replaceAll(/^ *```.*?^ *```$/gms, '')
    .replaceAll(/`[^`\n]*`/g, (code) => code.replaceAll(/[[\]()]/g, ''));
}

/** The links of a page to other files or to its own headings, for which `file` is empty. */
export function relativeLinks(page: string): { file: string; anchor: string | undefined }[] {
  return [...prose(page).matchAll(/\]\((?![a-z]+:)([^)\s]+)\)/g)].map(([, link = '']) => {
    const [file = '', anchor] = link.split('#');
    return { file, anchor };
  });
}

/** The anchors that GitHub creates for the headings of a page. */
export function anchors(page: string): string[] {
  return [...prose(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
}
