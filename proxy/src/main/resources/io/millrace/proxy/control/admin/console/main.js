// The page of one node: what it hears becomes a picture, and the picture is shown.

import {AccountView} from './account.js';
import {CacheView} from './cache.js';
import {CapacityView} from './capacity.js';
import {CertificatesView} from './certificates.js';
import {BansView, ClientsView} from './clients.js';
import {TokenDialog} from './dialog.js';
import {DrillBanner, DrillPanel, StopDialog} from './drill.js';
import {DrillDialog} from './drill-dialog.js';
import {EgressView} from './egress.js';
import {EventsView} from './events.js';
import {keepFocus} from './focus.js';
import {ForwardingView} from './forwarding.js';
import {GtmView} from './gtm.js';
import {History} from './history.js';
import {Link} from './link.js';
import {NowView} from './now.js';
import {OverloadView} from './overload.js';
import {pictureOf} from './picture.js';
import {ReloadPanel} from './reload.js';
import {ResultDialog} from './result.js';
import {SteerDialog} from './steer.js';
import {TapDialog} from './tap.js';
import {TopView} from './top.js';
import {TrafficView} from './traffic.js';

const dialogs = document.getElementById('dialogs');
const column = document.getElementById('traffic');
const beside = document.getElementById('beside');
const history = new History();

const top = new TopView({
  askNow: () => link.askNow(),
  askToken: () => token.ask(false),
  onStale() {
    now.outdate();
    banner.outdate();
  },
});
const link = new Link({
  onStatus(status, caller) {
    top.heard(caller);
    document.getElementById('columns').hidden = false;
    const picture = pictureOf(status, history);
    views.forEach((view) => view.show(picture));
  },
  onEvent: () => link.askNow(),
  onSilence: (nextTryAt) => top.silent(nextTryAt),
  onLocked(wrong) {
    top.lock(true);
    token.ask(wrong);
  },
});
const token = new TokenDialog(dialogs, (word) => {
  top.lock(false);
  link.unlock(word);
});
const result = new ResultDialog(dialogs);
const api = {
  get: (path, millis) => link.get(path, millis),
  blob: (path) => link.blob(path),
  post: (path, body) => link.post(path, body),
  async change(path, body, outcome) {
    const response = await link.change(path, body);
    result.show(response, outcome?.(response));
  },
};
const steer = new SteerDialog(dialogs, api.change);
const newDrill = new DrillDialog(dialogs, api);
const stopDrill = new StopDialog(dialogs, api);
const tap = new TapDialog(dialogs, (filters, signal) => link.order('tap', filters, signal));
const orders = {steer: (steering) => steer.ask(steering), look: (pool) => traffic.look(pool),
  tap: (scope, failuresOnly) => tap.open(scope, failuresOnly)};
const traffic = new TrafficView(column, orders);
const gtm = new GtmView(column, orders, api.get);
const now = new NowView(orders);
const banner = new DrillBanner(document.getElementById('drill'), (drill) => stopDrill.ask(drill));
const views = [top, now, traffic, gtm, banner,
  new EgressView(column, orders), new ClientsView(column, orders, api.get), new BansView(column, orders, api.get),
  new ReloadPanel(beside, dialogs, api),
  new ForwardingView(beside), new OverloadView(beside), new CacheView(beside), new CertificatesView(beside),
  new DrillPanel(beside, api, (picture) => newDrill.ask(picture)),
  new CapacityView(beside, api.get), new AccountView(beside, orders, (pool, client) => link.endpointOf(pool, client)),
  new EventsView(beside)];

keepFocus(document.getElementById('now'));
link.start();
