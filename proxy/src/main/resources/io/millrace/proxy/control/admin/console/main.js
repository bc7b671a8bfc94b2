// The page of one node: what it hears becomes a picture, and the picture is shown.

import {AccountView} from './account.js';
import {CacheView} from './cache.js';
import {CapacityView} from './capacity.js';
import {CertificatesView} from './certificates.js';
import {TokenDialog, WarningDialog} from './dialog.js';
import {DrillBanner, DrillPanel, StopDialog} from './drill.js';
import {DrillDialog} from './drill-dialog.js';
import {EgressView} from './egress.js';
import {EventsView} from './events.js';
import {ForwardingView} from './forwarding.js';
import {GtmView} from './gtm.js';
import {History} from './history.js';
import {Link} from './link.js';
import {NowView} from './now.js';
import {OverloadView} from './overload.js';
import {pictureOf} from './picture.js';
import {ReloadPanel} from './reload.js';
import {SteerDialog} from './steer.js';
import {TapDialog} from './tap.js';
import {TopView} from './top.js';
import {TrafficView} from './traffic.js';

const dialogs = document.getElementById('dialogs');
const beside = document.getElementById('beside');
const history = new History();

const top = new TopView(() => link.askNow(), () => now.outdate());
const link = new Link({
  onStatus(status) {
    top.heard();
    const picture = pictureOf(status, history);
    views.forEach((view) => view.show(picture));
  },
  onEvent: () => link.askNow(),
  onSilence: (error, nextTryAt) => top.silent(error, nextTryAt),
  onLocked: (wrong) => token.ask(wrong),
});
const token = new TokenDialog(dialogs, (word) => link.unlock(word));
const api = {
  get: (path) => link.get(path),
  blob: (path) => link.blob(path),
  async post(path, body) {
    const response = await link.order(path, body);
    link.askNow();
    return response.json();
  },
};
const warning = new WarningDialog(dialogs);
const steer = new SteerDialog(dialogs, async (path, order) => {
  const {warnings = []} = await api.post(path, order);
  if (warnings.length > 0) {
    warning.show(warnings);
  }
});
const newDrill = new DrillDialog(dialogs, api);
const stopDrill = new StopDialog(dialogs, api);
const tap = new TapDialog(dialogs, (filters, signal) => link.order('tap', filters, signal));
const orders = {steer: (steering) => steer.ask(steering), look: (pool) => traffic.look(pool),
  tap: (scope, failuresOnly) => tap.open(scope, failuresOnly)};
const traffic = new TrafficView(document.getElementById('traffic'), orders);
const gtm = new GtmView(document.getElementById('traffic'), orders, api.get);
const now = new NowView(orders);
const views = [top, now, traffic, gtm,
  new EgressView(document.getElementById('traffic'), orders),
  new DrillBanner(document.getElementById('drill'), (drill) => stopDrill.ask(drill)),
  new ReloadPanel(beside, dialogs, api),
  new ForwardingView(beside), new OverloadView(beside), new CacheView(beside), new CertificatesView(beside),
  new DrillPanel(beside, api, (picture) => newDrill.ask(picture)),
  new CapacityView(beside, api.get), new EventsView(beside), new AccountView(beside, (pool, client) => link.endpointOf(pool, client))];

link.start();
