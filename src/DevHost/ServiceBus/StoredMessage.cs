using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Baton.DevHost.ServiceBus;

/// <summary>Why a message is among the dead letters.</summary>
internal sealed record DeadLetterNote(string Reason, string Description);

/// <summary>A message as a queue keeps it.</summary>
/// <param name="Sequence">Its place in the queue.</param>
/// <param name="EnqueuedAt">When it was sent (UTC).</param>
/// <param name="ScheduledFor">Nobody gets it before (UTC); null for at once.</param>
/// <param name="Failures">Deliveries that failed.</param>
/// <param name="DeadLetter">Null while it can be delivered.</param>
/// <param name="Sent">What the sender sent: an encoded AMQP message.</param>
internal sealed record StoredMessage(
    long Sequence, DateTime EnqueuedAt, DateTime? ScheduledFor, int Failures, DeadLetterNote? DeadLetter, byte[] Sent)
{
    private const int ActiveState = 0;
    private const int ScheduledState = 2;
    private static readonly AmqpSymbol ScheduledAnnotation = "x-opt-scheduled-enqueue-time";

    /// <summary>A new message.</summary>
    /// <exception cref="AmqpException">These bytes are no message.</exception>
    public static StoredMessage Create(long sequence, DateTime now, byte[] sent)
    {
        var isScheduled = Sections.Read(sent).Annotations.Map.TryGetValue<DateTime>(ScheduledAnnotation, out var at) && at > now;
        var message = new StoredMessage(sequence, now, isScheduled ? at : null, 0, null, sent);

        // Read in all its parts now, while its sender can be told.
        _ = (message with { DeadLetter = new DeadLetterNote(string.Empty, string.Empty) }).Encode(now, lockedUntil: null);
        return message;
    }

    /// <summary>The message as a receiver gets it: the sender's, with what the queue knows of it.</summary>
    /// <param name="now">The time (UTC).</param>
    /// <param name="lockedUntil">Null for one that is only shown.</param>
    public ArraySegment<byte> Encode(DateTime now, DateTime? lockedUntil)
    {
        var (header, annotations, bare) = Sections.Read(Sent);
        header.DeliveryCount = (uint)Failures;
        annotations.Map["x-opt-sequence-number"] = Sequence;
        annotations.Map["x-opt-enqueued-time"] = EnqueuedAt;
        annotations.Map["x-opt-message-state"] = ScheduledFor > now ? ScheduledState : ActiveState;
        if (lockedUntil is { } until)
        {
            annotations.Map["x-opt-locked-until"] = until;
        }

        var buffer = new ByteBuffer(header.EncodeSize + annotations.EncodeSize + bare.Count, autoGrow: true);
        header.Encode(buffer);
        annotations.Encode(buffer);
        if (DeadLetter is not null)
        {
            bare = WithNote(bare, DeadLetter, buffer);
        }

        AmqpBitConverter.WriteBytes(buffer, bare.Array, bare.Offset, bare.Count);
        return new ArraySegment<byte>(buffer.Buffer, buffer.Offset, buffer.Length);
    }

    // Receivers look for the reason among the application's properties. What is behind those is the answer; all before it is written.
    private static ArraySegment<byte> WithNote(ArraySegment<byte> bare, DeadLetterNote note, ByteBuffer to)
    {
        var from = new ByteBuffer(bare.Array, bare.Offset, bare.Count);
        if (Sections.Next(from) == Properties.Code)
        {
            var properties = new Properties();
            properties.Decode(from);
            properties.Encode(to);
        }

        var application = new ApplicationProperties();
        if (Sections.Next(from) == ApplicationProperties.Code)
        {
            application.Decode(from);
        }

        application.Map["DeadLetterReason"] = note.Reason;
        application.Map["DeadLetterErrorDescription"] = note.Description;
        application.Encode(to);
        return new ArraySegment<byte>(from.Buffer, from.Offset, from.Length);
    }

    /// <summary>An encoded message, cut where the part begins that only its sender may write.</summary>
    private readonly record struct Sections(Header Header, MessageAnnotations Annotations, ArraySegment<byte> Bare)
    {
        public static Sections Read(byte[] message)
        {
            var (header, annotations, buffer) = (new Header(), new MessageAnnotations(), new ByteBuffer(message, 0, message.Length));
            AmqpDescribed[] before = [header, new DeliveryAnnotations(), annotations];
            while (Next(buffer) is var code && before.FirstOrDefault(s => s.DescriptorCode == code) is { } section)
            {
                section.Decode(buffer);
            }

            return new Sections(header, annotations, new ArraySegment<byte>(buffer.Buffer, buffer.Offset, buffer.Length));
        }

        /// <summary>The code of the section that begins here; 0 at the end.</summary>
        public static ulong Next(ByteBuffer buffer)
        {
            const int start = 3;
            if (buffer.Length == 0)
            {
                return 0;
            }

            var at = buffer.Buffer.AsSpan(buffer.Offset, Math.Min(buffer.Length, start));
            return at is [0, FormatCode.SmallULong, var code]
                ? code
                : throw new AmqpException(AmqpErrorCode.DecodeError, "Expected the start of an AMQP message section.");
        }
    }
}
