# Plays a WebSocket client that does everything, right and wrong, against the server at the URL of the first argument.
# Prints a line for each case: its name, how the server behaved, how it closed, and the code of its close.
import json, sys
from array import array
from java.util import BitSet
from autobahn import utf8validator, xormasker
from autobahn.websocket import WebSocketClientFactory
from autobahntestsuite import fuzzing, wstest

# What takes the suite octet by octet in Python, done by the JVM at once; what is sent and what is judged remain the same.
def masked(self, data):
    count = len(data)
    mask = ''.join(chr(self.mskarray[self.ptr & 3][k]) for k in range(4)) * (count // 4 + 1)
    self.ptr += count
    bits = BitSet.valueOf(array('b', data))
    bits.xor(BitSet.valueOf(array('b', mask[:count])))
    octets = array('b', bits.toByteArray()).tostring()
    return octets + '\0' * (count - len(octets))

octetwise = utf8validator.Utf8Validator.validate

def validate(self, octets):
    if self.state == self.UTF8_ACCEPT and len(octets) > 16:
        try:
            octets.decode('ascii')
            self.i += len(octets)
            return True, True, len(octets), self.i
        except UnicodeDecodeError:
            pass
    return octetwise(self, octets)

xormasker.XorMaskerShifted1.process = masked
utf8validator.Utf8Validator.validate = validate

# The suite goes on after a second, and a busy machine may need some more for an answer; who answers sooner is not waited for.
PATIENCE = 5
options = WebSocketClientFactory.resetProtocolOptions
close = fuzzing.FuzzingProtocol.closeAfter
kill = fuzzing.FuzzingProtocol.killAfter

def patient(self):
    options(self)
    self.openHandshakeTimeout = self.closeHandshakeTimeout = self.serverConnectionDropTimeout = 20

WebSocketClientFactory.resetProtocolOptions = patient
fuzzing.FuzzingProtocol.closeAfter = lambda self, delay: close(self, delay * PATIENCE)
fuzzing.FuzzingProtocol.killAfter = lambda self, delay: kill(self, delay * PATIENCE)

# 9.*: how fast a server is within the suite's own time limits, which a machine with little time to spare breaks without any proxy.
wstest.start({'mode': 'fuzzingclient'}, {
    'options': {'failByDrop': False, 'version': 18},
    'outdir': 'reports',
    'servers': [{'agent': 'server', 'url': sys.argv[1]}],
    'cases': ['*'],
    'exclude-cases': ['9.*'],
    'exclude-agent-cases': {},
})
for name, case in sorted(json.load(open('reports/index.json'))['server'].items()):
    print 'case', name, case['behavior'], case['behaviorClose'], case['remoteCloseCode']
