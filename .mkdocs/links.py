"""An MkDocs hook that checks the built site: every link and anchor exists, and nothing loads from another host."""
import logging
import os
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

LOG = logging.getLogger("mkdocs.manual")


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors = {""}
        self.links = set()
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attrs):
        for name, value in attrs:
            if name == "id":
                self.anchors.add(value)
            elif name in ("href", "src") and ("rel", "canonical") not in attrs:
                self.links.add((tag, value))


def on_post_build(config):
    site = Path(config["site_dir"])
    files = set(site.rglob("*"))
    # The links of 404.html depend on where the site is published.
    pages = {path: Page(path) for path in sorted(files) if path.suffix == ".html" and path.name != "404.html"}
    for path, page in pages.items():
        for tag, link in sorted(page.links):
            url = urlsplit(link)
            target = Path(os.path.normpath(path.parent / unquote(url.path))) if url.path else path
            if url.scheme or url.netloc:
                if tag != "a":
                    LOG.warning("%s: loads %s from another host", path.relative_to(site), link)
            elif target not in files or (target in pages and unquote(url.fragment) not in pages[target].anchors):
                LOG.warning("%s: broken link %s", path.relative_to(site), link)
