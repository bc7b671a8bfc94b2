# The manual as a site. docs/README.md says how to build it, and its lists are the navigation.
site_name: Millrace
site_description: The manual of the Millrace load balancer
site_dir: target/manual
use_directory_urls: false

theme:
  name: material
  custom_dir: .mkdocs/theme
  font: false
  logo: icon.svg
  favicon: icon.svg
  palette: { primary: white, accent: blue }
  features: [ navigation.tabs, navigation.tabs.sticky, search.highlight ]
extra_css: [ manual.css ]

plugins:
  - search: { separator: '\W+' }

hooks: [ .mkdocs/pages.py, .mkdocs/links.py ]
