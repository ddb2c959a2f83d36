using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Processes;
using Spectre.Console;

namespace Baton.Cli.Runtime.Text;

/// <summary>Standard output: colours where somebody watches, plain wide lines where it goes to a file or a program.</summary>
internal sealed partial class Output : IDisposable
{
    private const int RedirectedWidth = 200;
    private readonly TextWriter _writer;

    /// <summary>Commands get theirs from <see cref="ToAsync"/>.</summary>
    public Output(TextWriter writer)
    {
        _writer = writer;
        var redirected = IsRedirected;
        Console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(writer),
            Ansi = redirected ? AnsiSupport.No : AnsiSupport.Detect,
            ColorSystem = redirected ? ColorSystemSupport.NoColors : ColorSystemSupport.Detect,
            Interactive = InteractionSupport.No,
        });
        Console.Pipeline.Attach(new UnwrappedTables());
        if (redirected)
        {
            Console.Profile.Width = RedirectedWidth;
        }
    }

    /// <summary>For tables.</summary>
    public IAnsiConsole Console { get; }

    private static bool IsRedirected => Machine.Output is not null || System.Console.IsOutputRedirected;

    /// <summary>Lets every row and sentence be one line. A terminal wraps it so that it can still be copied.</summary>
    public void Widen() => Console.Profile.Width = short.MaxValue;

    /// <summary>Runs <paramref name="print"/> with the output; when whoever reads it has gone (<c>| head</c>), that is the end, and no failure.</summary>
    /// <param name="print">Prints, and returns the exit code.</param>
    /// <param name="codeWhenCut">The exit code by what was printed until then.</param>
    public static async Task<int> ToAsync(Func<Output, Task<int>> print, Func<int> codeWhenCut)
    {
        try
        {
            using var output = new Output(
                Machine.Output ?? new StreamWriter(Open(), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), 16 * 1024));
            var code = await print(output);
            await output._writer.FlushAsync();
            return code;
        }
        catch (BrokenOutputException)
        {
            return codeWhenCut();
        }
    }

    /// <summary>One line, as it is: escape first what others chose.</summary>
    public void Line(string text) => _writer.WriteLine(text);

    /// <summary>One line of JSON. Invisible characters are escaped, which changes nothing for a parser.</summary>
    public void Json<T>(T body) => Line(Printable.Plain(JsonSerializer.Serialize(body, BatonJson.Options)));

    /// <summary>The same in ASCII, which survives a shell that decodes a redirected output by its code page, as PowerShell does.</summary>
    public void AsciiJson<T>(T body) =>
        Line(NotAscii().Replace(JsonSerializer.Serialize(body, BatonJson.Options), match => $"\\u{(int)match.ValueSpan[0]:X4}"));

    /// <summary>A table; where it has no row, a sentence that there is none of the kind.</summary>
    public void Rows(Table table, string noun)
    {
        if (table.Rows.Count > 0)
        {
            Console.Write(table);
        }
        else
        {
            Line($"No {noun}.");
        }
    }

    /// <summary>Begins the screen anew, where there is one; leaves a line between two looks where there is none.</summary>
    public void Clear()
    {
        if (Console.Profile.Capabilities.Ansi)
        {
            Console.Write(new ControlCode("\e[H\e[J"));
        }
        else
        {
            _writer.WriteLine();
        }
    }

    /// <summary>Lets a watcher see what there is so far.</summary>
    public void Flush() => _writer.Flush();

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            if (_writer != Machine.Output)
            {
                _writer.Dispose();
            }
        }
        catch (BrokenOutputException)
        {
            // Told before, or nobody is left to tell.
        }
    }

    // The console's own stream says nothing when a pipe is closed, and a dump would go on reading a whole log for nobody. A file cannot be closed by its reader, and
    // must be written through the console's stream, which shares its position with the programs before and after this one.
    private static Stream Open() =>
        StandardPipes.OpenPipedOutput() is { } pipe ? new PipeStream(pipe) : System.Console.OpenStandardOutput();

    [GeneratedRegex("[^ -~]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex NotAscii();

    private sealed class BrokenOutputException(IOException cause) : IOException("The output pipe was closed.", cause);

    /// <summary>Tells a broken pipe from every other failure.</summary>
    private sealed class PipeStream(FileStream pipe) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Flush()
        {
            // Nothing is kept here.
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            try
            {
                pipe.Write(buffer);
            }
            catch (IOException failure)
            {
                throw new BrokenOutputException(failure);
            }
        }
    }
}
