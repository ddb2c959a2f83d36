using Baton.ReleasedData;

if (args is not [var commit, var folder])
{
    Console.Error.WriteLine("usage: Writer COMMIT FOLDER; ../make.sh calls it");
    return 2;
}

Directory.CreateDirectory(folder);
var data = Path.Combine(folder, "clusters");
var scribe = new Scribe();
await StartsScenario.WriteAsync(scribe, data);
await scribe.WriteAsync(data + ".json", commit);
return 0;
