package io.millrace.gtm.zone;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.xbill.DNS.DClass;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.Type;

/** Converts configured records to dnsjava's. It goes by wire format, so that no text is read as zone file syntax. */
@NullMarked
final class DnsRecords {

    private static final int MAX_STRING_LENGTH = 255;

    private DnsRecords() {}

    static SOARecord soa(Domain domain) {
        Soa soa = domain.soa();
        return new SOARecord(
                name(DnsNames.toWire(domain.name())),
                DClass.IN,
                domain.ttlSeconds(),
                name(DnsNames.toWire(domain.nameServers().get(0).name())),
                name(DnsNames.mailboxToWire(soa.email())),
                soa.serial(),
                soa.refreshSeconds(),
                soa.retrySeconds(),
                soa.expireSeconds(),
                soa.negativeTtlSeconds());
    }

    static Record ns(Domain domain, NameServer server) {
        return new NSRecord(
                name(DnsNames.toWire(domain.name())),
                DClass.IN,
                domain.ttlSeconds(),
                name(DnsNames.toWire(server.name())));
    }

    static Record of(StaticRecord record) {
        return Record.newRecord(
                name(DnsNames.toWire(record.name())), type(record), DClass.IN, record.ttlSeconds(), data(record));
    }

    static int type(StaticRecord record) {
        if (record instanceof StaticRecord.Address address) {
            return address.address().getAddress().length == 4 ? Type.A : Type.AAAA;
        }
        if (record instanceof StaticRecord.Cname) {
            return Type.CNAME;
        }
        if (record instanceof StaticRecord.Mx) {
            return Type.MX;
        }
        if (record instanceof StaticRecord.Srv) {
            return Type.SRV;
        }
        return record instanceof StaticRecord.Txt ? Type.TXT : Type.CAA;
    }

    static byte[] data(StaticRecord record) {
        if (record instanceof StaticRecord.Address address) {
            return address.address().getAddress();
        }
        if (record instanceof StaticRecord.Cname cname) {
            return DnsNames.toWire(cname.target());
        }
        ByteArrayOutputStream data = new ByteArrayOutputStream();
        if (record instanceof StaticRecord.Txt txt) {
            writeStrings(txt.text(), data);
        } else if (record instanceof StaticRecord.Caa caa) {
            data.write(caa.flags());
            writeStrings(caa.tag(), data);
            data.writeBytes(caa.value().getBytes(StandardCharsets.UTF_8));
        } else if (record instanceof StaticRecord.Mx mx) {
            writeTarget(data, mx.target(), mx.preference());
        } else if (record instanceof StaticRecord.Srv srv) {
            writeTarget(data, srv.target(), srv.priority(), srv.weight(), srv.port());
        }
        return data.toByteArray();
    }

    /** Writes 16-bit numbers, then the target. */
    private static void writeTarget(ByteArrayOutputStream data, String target, int... numbers) {
        for (int number : numbers) {
            data.write(number >> 8);
            data.write(number);
        }
        data.writeBytes(target.equals(StaticRecord.NO_TARGET) ? new byte[1] : DnsNames.toWire(target));
    }

    private static void writeStrings(String text, ByteArrayOutputStream data) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        int from = 0;
        do {
            int length = Math.min(MAX_STRING_LENGTH, bytes.length - from);
            data.write(length);
            data.write(bytes, from, length);
            from += length;
        } while (from < bytes.length);
    }

    private static Name name(byte[] wire) {
        try {
            return new Name(wire);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }
}
