namespace Baton.TestLibrary;

/// <summary>Bytes that real clients sent, each under the comments that say what they are.</summary>
internal static class GoldenBytes
{
    /// <summary>The files with record batches, one a client.</summary>
    public static readonly string[] BatchFiles = ["batches-confluent", "batches-kafkajs", "batches-kcat", "batches-python"];

    /// <summary>The files with requests and answers, one a client.</summary>
    public static readonly string[] RequestFiles = ["requests-confluent", "requests-kafkajs", "requests-kcat", "requests-python"];

    /// <summary>The entries of <paramref name="files"/>: the heading above, the comment lines under it, and the bytes.</summary>
    public static IEnumerable<(string Heading, string Comment, byte[] Bytes)> Read(params string[] files)
    {
        foreach (var file in files)
        {
            using var text = new StreamReader(typeof(GoldenBytes).Assembly.GetManifestResourceStream(file)!);
            var (heading, comment) = ("", "");
            while (text.ReadLine() is { } line)
            {
                if (line.StartsWith("##", StringComparison.Ordinal))
                {
                    (heading, comment) = (line[3..], "");
                }
                else if (line.StartsWith('#'))
                {
                    comment += line + "\n";
                }
                else if (line.Length > 0)
                {
                    yield return (heading, comment, Convert.FromHexString(line));
                    comment = "";
                }
            }
        }
    }
}
