"""MkDocs hooks that build the site from pages written for GitHub.

MkDocs has other rules than GitHub for lists, tables and anchors, so a CommonMark parser renders the pages instead.
Linked files outside docs/ become pages under repository/. Any warning fails a build with --strict.
"""
import json
import logging
import re
import subprocess
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from markdown.extensions.toc import nest_toc_tokens
from markdown_it import MarkdownIt
from markdown_it.common.utils import escapeHtml
from mkdocs.structure.files import File
from mkdocs.structure.toc import get_toc
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, get_lexer_by_name
from pygments.util import ClassNotFound

ROOT = Path(__file__).resolve().parent.parent
DOCS = ROOT / "docs"
LOG = logging.getLogger("mkdocs.manual")
PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
URL_ATTRIBUTES = {"link_open": "href", "image": "src"}

site_files: dict[Path, File] = {}


def on_files(files, config):
    config["nav"] = navigation()
    site_files.clear()
    site_files.update({source_of(file): file for file in files})
    pages = [source_of(file) for file in files.documentation_pages()]
    for page in pages:
        for _, target in local_links(page, PARSER.parse(markdown_of(page))):
            if target not in site_files and target.exists() and target.is_relative_to(ROOT):
                file = site_files[target] = repository_file(target, config)
                files.append(file)
                if file.is_documentation_page():
                    pages.append(target)


def on_page_read_source(page, **_):
    """Gives MkDocs only the title."""
    return markdown_of(source_of(page.file)).partition("\n")[0]


def on_page_content(_html, page, **_):
    source = source_of(page.file)
    text = markdown_of(source)
    tokens = PARSER.parse(text)
    warn_of_lost_text(source, text.split("\n"), tokens)
    for token, target in local_links(source, tokens):
        if target in site_files:
            attribute = URL_ATTRIBUTES[token.type]
            path = site_files[target].url_relative_to(page.file)
            token.attrs[attribute] = urlsplit(token.attrs[attribute])._replace(path=path).geturl()
    page.toc = get_toc(nest_toc_tokens(add_anchors(tokens)))
    return PARSER.renderer.render(tokens, PARSER.options, {})


def on_post_build(config):
    """Keeps benchmark files, examples and the changelog from crowding the search results."""
    path = Path(config["site_dir"], "search/search_index.json")
    index = json.loads(path.read_bytes())
    index["docs"] = [entry for entry in index["docs"] if not entry["location"].startswith("repository/")]
    path.write_text(json.dumps(index), encoding="utf-8")


def navigation():
    """One section for each heading of the index, with the pages that its list names."""
    index = DOCS / "README.md"
    sections = [{"Overview": index.name}]
    for section in markdown_of(index).split("\n## ")[1:]:
        items = [token for token in PARSER.parse(section) if token.level > 2]
        if pages := linked_pages(index, items):
            sections.append({section.partition("\n")[0]: pages})
    return sections


def linked_pages(index, tokens):
    """A directory with its own README.md is a subsection."""
    entries = []
    for page in dict.fromkeys(target for _, target in local_links(index, tokens)):
        if page != index and page.is_relative_to(index.parent):
            entry = str(page.relative_to(DOCS))
            if page.name == "README.md":
                title, _, text = markdown_of(page).partition("\n")
                entry = {title.lstrip("# "): [{"Overview": entry}, *linked_pages(page, PARSER.parse(text))]}
            entries.append(entry)
    return entries


def source_of(file):
    return Path(file.abs_src_path).resolve()


def repository_file(path, config):
    suffix = "" if path.suffix in (".md", ".png", ".svg") else ".md"
    # Web servers often hide names that start with a dot.
    name = f"repository/{path.relative_to(ROOT)}{suffix}".replace("/.", "/_")
    file = File(name, DOCS, config["site_dir"], config["use_directory_urls"])
    file.abs_src_path = str(path)
    return file


def markdown_of(path):
    title = f"# {path.relative_to(ROOT)}\n\n"
    if path.is_dir():
        # Only tracked files: a checkout can also hold build output and private keys.
        names = subprocess.check_output(["git", "ls-files", "-z"], cwd=path, encoding="utf-8").split("\0")[:-1]
        return title + "".join(f"- [`{name}`]({quote(f'{path.name}/{name}')})\n" for name in names)
    text = path.read_text(encoding="utf-8")
    return text if path.suffix == ".md" else f"{title}``````{path.suffix[1:]}\n{text.rstrip()}\n``````"


def local_links(page, tokens):
    for block in tokens:
        for token in block.children or []:
            if token.type in URL_ATTRIBUTES:
                url = urlsplit(token.attrs[URL_ATTRIBUTES[token.type]])
                if url.path and not url.scheme and not url.netloc:
                    yield token, (page.parent / unquote(url.path)).resolve()


def add_anchors(tokens):
    """Names the headings as GitHub does, and returns them for the table of contents."""
    headings = {}
    for token, inline in zip(tokens, tokens[1:]):
        if token.type == "heading_open":
            title = "".join(child.content for child in inline.children)
            anchor = slug = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            repeats = 0
            while anchor in headings:
                repeats += 1
                anchor = f"{slug}-{repeats}"
            token.attrs["id"] = anchor
            headings[anchor] = {"level": int(token.tag[1]), "id": anchor, "name": escapeHtml(title)}
    return list(headings.values())


def warn_of_lost_text(page, lines, tokens):
    """Finds what GitHub would not show either: a <placeholder>, or the cells after an unescaped pipe."""
    def cells(row):
        return len(re.findall(r"(?<!\\)\|", lines[row.map[0]]))

    for block in tokens:
        if block.type == "table_open":
            header = block
        elif block.type == "tr_open" and cells(block) != cells(header):
            LOG.warning("%s:%d: the row and its header differ in columns; write a pipe as \\|", page, block.map[0] + 1)
        for token in block.children or [block]:
            if token.type.startswith("html_") and not token.content.startswith("<!--"):
                LOG.warning("%s: %s is read as HTML; put it in backticks", page, token.content.strip())


def render_block(_renderer, tokens, index, *_):
    language = tokens[index].info.strip() or "text"
    try:
        lexer = get_lexer_by_name("yaml" if language == "yml" else language)
    except ClassNotFound:
        lexer = TextLexer()
    formatter = HtmlFormatter(cssclass=f"highlight language-{lexer.aliases[0]}", wrapcode=True)
    return highlight(tokens[index].content, lexer, formatter)


PARSER.add_render_rule("fence", render_block)
PARSER.add_render_rule("code_block", render_block)
