using System.IO.Compression;
using System.Text;
using Baton.Kafka.Records;

namespace Baton.Kafka.Tests.Records;

public sealed class ZstdTests
{
    private const int MaxBytes = 1 << 20;

    // Longer than a block of the format, and than one read.
    private static readonly byte[] Plain = Encoding.ASCII.GetBytes(string.Join(' ', Enumerable.Range(0, 50_000)));

    private static readonly byte[] SkippableFrame = [0x50, 0x2A, 0x4D, 0x18, 2, 0, 0, 0, 9, 9];

    [Fact, Tier(Tier.Gate)]
    public void Concatenated_frames_are_all_decoded() =>
        Assert.Equal([.. Plain, 1, 2, .. Plain], Unpack([.. Frame(Plain), .. SkippableFrame, .. RawFrame(20, [1, 2]), .. Frame(Plain)]));

    [Theory]
    [InlineData(0)]
    [InlineData(65_535)]
    [InlineData(65_536)]
    [InlineData(65_537)]
    [InlineData(131_072)]
    public void A_frame_may_end_on_either_side_of_the_end_of_a_read(int length)
    {
        var plain = Plain[..length];

        Assert.Equal(plain, Unpack(RawFrame(20, plain)));
        Assert.Equal([.. plain, .. plain], Unpack([.. Frame(plain), .. Frame(plain)]));
    }

    // A streaming encoder does not know the content size, so it declares the whole window of its level: 19, 20, 21 and 22.
    [Theory]
    [InlineData(23)]
    [InlineData(25)]
    [InlineData(26)]
    [InlineData(27)]
    public void A_frame_without_a_content_size_may_have_the_window_of_any_level(int windowLog2) =>
        Assert.Equal([1, 2, 3], Unpack([.. RawFrame(windowLog2, [1, 2]), .. RawFrame(windowLog2, [3])]));

    [Fact]
    public void A_window_above_that_of_the_highest_level_is_corrupt()
    {
        AssertCorrupt(RawFrame(28, [1]));
        AssertCorrupt([.. RawFrame(20, [1]), .. RawFrame(28, [1])]);
    }

    [Fact]
    public void A_frame_that_is_cut_anywhere_is_corrupt()
    {
        var frame = Frame(Plain[..500]);
        for (var length = 1; length < frame.Length; length++)
        {
            AssertCorrupt(frame[..length]);
            AssertCorrupt([.. frame, .. frame[..length]]);
        }

        AssertCorrupt(Frame(Plain)[..^1]);
    }

    [Fact]
    public void Other_bytes_after_the_last_frame_are_corrupt() => AssertCorrupt([.. Frame(Plain), .. "not a frame"u8]);

    [Fact]
    public void The_limit_counts_all_frames_and_may_be_reached()
    {
        var full = Frame(new byte[MaxBytes]);
        Assert.Equal(MaxBytes, Unpack(full).Length);

        var error = Assert.Throws<KafkaFormatException>(() => Unpack([.. full, .. Frame([0])]));

        Assert.Equal(KafkaError.MessageTooLarge, error.Error);
    }

    private static byte[] Unpack(byte[] packed) => Unpacking.Unpack(Compression.Zstd, packed, MaxBytes).ToArray();

    private static void AssertCorrupt(byte[] packed) =>
        Assert.Equal(KafkaError.CorruptMessage, Assert.Throws<KafkaFormatException>(() => Unpack(packed)).Error);

    private static byte[] Frame(byte[] plain)
    {
        var frame = new byte[ZstandardEncoder.GetMaxCompressedLength(plain.Length)];
        Assert.True(ZstandardEncoder.TryCompress(plain, frame, out var length));
        return frame[..length];
    }

    /// <summary>A frame without a content size, and with one uncompressed block (RFC 8878, 3.1.1).</summary>
    private static byte[] RawFrame(int windowLog2, byte[] plain)
    {
        var block = (plain.Length << 3) | 1;
        return [0x28, 0xB5, 0x2F, 0xFD, 0, (byte)((windowLog2 - 10) << 3), (byte)block, (byte)(block >> 8), (byte)(block >> 16), .. plain];
    }
}
