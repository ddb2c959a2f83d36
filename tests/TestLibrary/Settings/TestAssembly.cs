// Every test project compiles this file.
[assembly: TestFramework(typeof(BatonTestFramework))]
[assembly: TestCollectionOrderer<TestOrder>]
[assembly: TestClassOrderer<TestOrder>]
[assembly: TestMethodOrderer<TestOrder>]
[assembly: TestCaseOrderer<TestOrder>]
