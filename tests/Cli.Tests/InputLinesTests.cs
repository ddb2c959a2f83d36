extern alias cli;

using System.IO.Pipelines;
using System.Text;
using cli::Baton.Cli;
using cli::Baton.Cli.Cluster.Operations;
using cli::Baton.Cli.Runtime.Text;

namespace Baton.Cli.Tests;

/// <summary>Standard input, as shells and editors write it.</summary>
public sealed class InputLinesTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void Text_with_a_byte_order_mark_gives_the_lines_of_clean_text(string name)
    {
        // In UTF-16 the first two characters have the bytes of LF and CR.
        string[] lines = ["\u010A\u010D café", "", string.Concat(Enumerable.Repeat("a😀", 1_000)), "last"];
        var encoding = Encoding.GetEncoding(name);
        using var input = new MemoryStream([.. encoding.Preamble, .. encoding.GetBytes(string.Join("\r\n", lines))]);

        Assert.Equal(lines.Select(Encoding.UTF8.GetBytes), new InputLines(input).Read());
    }

    [Theory]
    [InlineData("EFBBBF")]
    [InlineData("FFFE")]
    public void A_mark_alone_is_no_line(string hex)
    {
        using var input = new MemoryStream(Convert.FromHexString(hex));

        Assert.Empty(new InputLines(input).Read());
    }

    [Fact]
    public void Without_a_mark_every_byte_stays()
    {
        byte[] line = [.. Enumerable.Range(0, 256).Select(value => (byte)value).Where(value => value != '\n')];
        using var input = new MemoryStream(line);

        Assert.Equal(line, Assert.Single(new InputLines(input).Read()));
    }

    [Theory]
    [InlineData("EFBBBF410AE90A")]
    [InlineData("FFFE41000A0000D80A00")]
    [InlineData("FFFE41000A0042")]
    public void Bytes_that_do_not_fit_their_mark_are_refused_and_not_replaced(string hex)
    {
        using var input = new MemoryStream(Convert.FromHexString(hex));

        var failure = Assert.Throws<CannotLookException>(() => new InputLines(input).Read().ToList());

        Assert.Matches("line 2 .*--raw", $"{failure.Message} {failure.Advice}");
    }

    [Theory]
    [InlineData("0A", "")]
    [InlineData("610A", "a")]
    [InlineData("FFFE61000A00", "a")]
    public async Task A_line_is_returned_while_the_input_stays_open(string hex, string expected)
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(Convert.FromHexString(hex));

        var line = await Task.Run(() => new InputLines(pipe.Reader.AsStream()).Read().First()).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(expected, Encoding.UTF8.GetString(line));
    }

    [Fact]
    public void A_line_and_its_end_may_lie_across_reads()
    {
        string[] lines = [.. Enumerable.Range(16_380, 10).Select(length => new string('x', length)), "", "last"];
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Join("\r\n", lines)));

        Assert.Equal(lines, new InputLines(input).Read().Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public async Task Each_question_of_a_command_gets_the_next_line()
    {
        using var terminal = new Terminal("a\nb\n");

        Assert.True(await Confirmation.AskAsync(terminal.Command, "a", "First.", CancellationToken.None));
        Assert.True(await Confirmation.AskAsync(terminal.Command, "b", "Second.", CancellationToken.None));
    }
}
