using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.TestLibrary;

/// <summary>A span as it was sent. A root has an empty parent.</summary>
internal sealed record SentSpan(
    string Service,
    string Instance,
    string Name,
    string TraceId,
    string SpanId,
    string ParentId,
    IReadOnlyDictionary<string, string> Tags);

/// <summary>One series of a metric as it was sent; of a histogram, with its count.</summary>
internal sealed record SentMetric(string Service, string Name, string Type, IReadOnlyDictionary<string, string> Labels, double Value);

/// <summary>A collector on this machine, which takes OTLP by http/protobuf and remembers it. It reads what the tests ask for.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly WebApplication _app;

    private OtlpReceiver(WebApplication app) => _app = app;

    /// <summary>What <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> gets.</summary>
    public string Address => _app.Urls.First();

    public ConcurrentQueue<SentSpan> Spans { get; } = new();

    public ConcurrentQueue<SentMetric> Metrics { get; } = new();

    public static async Task<OtlpReceiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var receiver = new OtlpReceiver(app);
        app.MapPost("/v1/traces", context => TakeAsync(context, receiver.TakeSpans));
        app.MapPost("/v1/metrics", context => TakeAsync(context, receiver.TakeMetrics));
        await app.StartAsync();
        return receiver;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static async Task TakeAsync(HttpContext context, Action<Field[]> take)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        take(Field.Read(body.ToArray()));
    }

    // ExportTraceServiceRequest > ResourceSpans > ScopeSpans > Span
    private void TakeSpans(Field[] request)
    {
        foreach (var resource in request.All(1))
        {
            var who = Attributes(resource.All(1).Single(), 1);
            foreach (var span in resource.All(2).SelectMany(scope => scope.All(2)))
            {
                var (trace, id, parent) = (span.Hex(1), span.Hex(2), span.Hex(4));
                Spans.Enqueue(new SentSpan(
                    who["service.name"], who["service.instance.id"], span.Text(5), trace, id, parent, Attributes(span, 9)));
            }
        }
    }

    // ExportMetricsServiceRequest > ResourceMetrics > ScopeMetrics > Metric > Gauge, Sum or Histogram > data point
    private void TakeMetrics(Field[] request)
    {
        foreach (var resource in request.All(1))
        {
            var who = Attributes(resource.All(1).Single(), 1);
            foreach (var metric in resource.All(2).SelectMany(scope => scope.All(2)))
            {
                foreach (var (number, type) in new[] { (5, "gauge"), (7, "counter"), (9, "histogram") })
                {
                    foreach (var point in metric.All(number).SelectMany(data => data.All(1)))
                    {
                        // The count of a histogram is a whole number, what was measured of the others not always.
                        var bits = point.First(f => f.Number == 4 || f.Number == 6).Value;
                        Metrics.Enqueue(new SentMetric(
                            who["service.name"],
                            metric.Text(1),
                            type,
                            Attributes(point, type == "histogram" ? 9 : 7),
                            type == "histogram" ? bits : BitConverter.UInt64BitsToDouble(bits)));
                    }
                }
            }
        }
    }

    // KeyValue > AnyValue, of which texts count, and numbers as they are on the wire.
    private static Dictionary<string, string> Attributes(Field[] message, int number) => message.All(number).ToDictionary(
        pair => pair.Text(1),
        pair => pair.All(2).Single() is [{ Number: not 1 } number] ? $"{number.Value}" : pair.All(2).Single().Text(1),
        StringComparer.Ordinal);
}

/// <summary>A field of a protobuf message: a number, or bytes, which may be a text or a message again.</summary>
internal sealed record Field(int Number, ulong Value, byte[] Bytes)
{
    public static Field[] Read(byte[] message)
    {
        List<Field> fields = [];
        for (var at = 0; at < message.Length;)
        {
            var (tag, value, bytes) = (Varint(message, ref at), 0UL, Array.Empty<byte>());
            switch (tag & 7)
            {
                case 0:
                    value = Varint(message, ref at);
                    break;
                case 1:
                    value = BinaryPrimitives.ReadUInt64LittleEndian(message.AsSpan(at));
                    at += 8;
                    break;
                case 2:
                    var length = (int)Varint(message, ref at);
                    bytes = message[at..(at + length)];
                    at += length;
                    break;
                case 5:
                    value = BinaryPrimitives.ReadUInt32LittleEndian(message.AsSpan(at));
                    at += 4;
                    break;
                default:
                    throw new InvalidDataException($"wire type {tag & 7}");
            }

            fields.Add(new Field((int)(tag >> 3), value, bytes));
        }

        return [.. fields];
    }

    private static ulong Varint(byte[] message, ref int at)
    {
        var value = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = message[at++];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }
}

/// <summary>What a message has under a number.</summary>
internal static class Fields
{
    public static IEnumerable<Field[]> All(this Field[] message, int number) =>
        message.Where(f => f.Number == number).Select(f => Field.Read(f.Bytes));

    public static string Text(this Field[] message, int number) => Encoding.UTF8.GetString(BytesOf(message, number));

    public static string Hex(this Field[] message, int number) => Convert.ToHexStringLower(BytesOf(message, number));

    private static byte[] BytesOf(Field[] message, int number) => message.FirstOrDefault(f => f.Number == number)?.Bytes ?? [];
}
